package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Ports;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that startup errors have Serf's messages and exit codes. */
@Tag("serf")
@Timeout(60)
class StartupErrorsIT {
    private static final String KEY = "AAECAwQFBgcICQoLDA0ODw==";

    @TempDir
    private Path folder;

    @ParameterizedTest(name = "{0} {1}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "-config-file=FILE|",
                "-config-file=FILE|``",
                "-config-file=FILE|{",
                "-config-file=FILE|hello",
                "-config-file=FILE|{'a' 1}",
                "-config-file=FILE|{'a': 1,}",
                "-config-file=FILE|{'a': 1 2}",
                "-config-file=FILE|{'a': [1 2]}",
                "-config-file=FILE|{'a': 'x\\y'}",
                "-config-file=FILE|{'a': tru}",
                "-config-file=FILE|{'a': -x}",
                "-config-file=FILE|{'a': 1.x}",
                "-config-file=FILE|[]",
                "-config-file=FILE|'x'",
                "-config-file=FILE|3",
                "-config-file=FILE|{'bogus': 1, 'also': 2}",
                "-config-file=FILE|{'log_level': 'err', 'Log_Level': 'info'}",
                "-config-file=FILE|{'node_name': 5, 'protocol': 'x', 'replay_on_join': 0.5, 'bogus': 1}",
                "-config-file=FILE|{'bind': [1, 'a'], 'profile': {'b': 1, 'a': null}, 'advertise': true}",
                "-config-file=FILE|{'tags': 'x', 'start_join': 'y', 'event_handlers': [1]}",
                "-config-file=FILE|{'tags': {'a': 1}}",
                "-config-file=FILE|{'retry_interval': 5}",
                "-config-file=FILE|{'retry_interval': '5', 'reconnect_timeout': 'x'}",
                "-config-file=FILE|{'user_event_size_limit': 10000}",
                "-config-dir=FOLDER|{'event_handlers': ['foo=bar']}",
                "-keyring-file=FILE|",
                "-keyring-file=FILE|[]",
                "-keyring-file=FILE|['AAEC']",
                "-keyring-file=FOLDER|",
                "-keyring-file=FILE -encrypt=" + KEY + "|['" + KEY + "']",
                "-tags-file=FILE|``",
                "-tags-file=FILE|{} x",
                "-tags-file=FOLDER|",
                "-tags-file=FILE -tag=a=b|{}",
                "-snapshot=FOLDER|",
                "-snapshot=FILE/x|x",
                "-encrypt=abc|",
                "-encrypt=AAEC|",
                "-bind=1.2.3|",
                "-bind=9.9.9.9|",
                "-bind=127.0.0.1:abc|",
                "-bind=127.0.0.1:99999|",
                "-advertise=x:y:z|",
                "-iface=nosuch|",
                "-iface=lo -bind=9.9.9.9|",
                "-rpc-addr=foo|",
                "-rpc-addr=127.0.0.1:abc|",
                "-join= -join=127.1.1.1:x|",
                "-log-level=foo|",
                "-protocol=1|",
                "-protocol=6|",
                "-profile=foo|",
                "-retry-interval=5|",
                "-broadcast-timeout=x|",
                "-tag=a|"
            })
    void failsLikeSerf(String flags, String content) throws Exception {
        SerfProcess.requireSerf();
        Path file = folder.resolve("f.json");
        if (content != null) Files.writeString(file, content.replace('\'', '"'));
        List<String> args = new ArrayList<>();
        for (String flag : flags.split(" "))
            args.add(flag.replace("FILE", file.toString()).replace("FOLDER", folder.toString()));
        assertSameError(args);
    }

    @Test
    void aPortInUseIsReported() throws Exception {
        SerfProcess.requireSerf();
        InetAddress here = InetAddress.getByName("127.0.0.98");
        try (ServerSocket tcp = new ServerSocket(0, 1, here);
                DatagramSocket udp = new DatagramSocket(0, here)) {
            assertSameError(List.of("-bind=127.0.0.98:" + tcp.getLocalPort()));
            assertSameError(List.of("-bind=127.0.0.98:" + udp.getLocalPort()));
            assertSameError(List.of("-rpc-addr=127.0.0.98:" + tcp.getLocalPort()));
        }
    }

    /** Debian's Serf lacks these flags, so there is nothing to compare with. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        -discover=blue -mdns-disable-ipv4 | Error starting mDNS listener: IPv4 is disabled, but our address is 127.0.0.98
        -mdns-iface=lo | mDNS interface specified without enabling mDNS discovery
        -discover=blue -mdns-iface=none0 | Invalid mDNS network interface: none0
        """)
    void rejectsInvalidMdnsSettings(String flags, String message) throws Exception {
        StringWriter out = new StringWriter();
        List<String> args = new ArrayList<>(List.of("agent", "-node=n", "-bind=127.0.0.98:0"));
        args.add("-rpc-addr=127.0.0.1:" + Ports.free());
        args.addAll(List.of(flags.split(" ")));
        int status = SerfMain.run(new PrintWriter(out), new PrintWriter(out), Map.of(), args);
        assertThat(out.toString()).endsWith("==> " + message + "\n");
        assertThat(status).isEqualTo(Invocation.FAILURE);
    }

    private static void assertSameError(List<String> flags) throws Exception {
        List<String> args = new ArrayList<>(List.of("agent", "-node=n", "-bind=127.0.0.98:0"));
        args.add("-rpc-addr=127.0.0.1:" + Ports.free());
        args.addAll(flags);
        SerfProcess.Result expected = SerfProcess.runAt("", SerfProcess.Kind.REAL, args.toArray(String[]::new));
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int status = SerfMain.run(new PrintWriter(out), new PrintWriter(err), Map.of(), args);
        assertThat(withoutDetails(new SerfProcess.Result(status, out.toString(), err.toString())))
                .isEqualTo(withoutDetails(expected));
    }

    /** Removes the text that comes from a JSON parser, a base64 decoder or the operating system. */
    private static SerfProcess.Result withoutDetails(SerfProcess.Result result) {
        String prefixes = String.join(
                "|",
                "Error (?:decoding|reading) '[^']*'",
                "Failed to (?:decode|read) tags file",
                "Invalid encryption key",
                "Invalid network interface",
                "failed to obtain an address",
                "failed to open snapshot",
                "Error starting RPC listener",
                "Failed to resolve \\S+");
        String out = result.out()
                .replaceFirst("(?s)(" + prefixes + "): .+", "$1")
                .replaceFirst("(?s)(stat|Failed to read keyring file:) .+", "unreadable keyring file");
        return new SerfProcess.Result(result.status(), out, result.err());
    }
}
