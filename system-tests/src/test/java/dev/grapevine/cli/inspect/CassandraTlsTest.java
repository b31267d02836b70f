package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.MemberMachine;
import dev.grapevine.cassandra.MemberSettings;
import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.runtime.TlsMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Looks into members that gossip as Cassandra does; {@link CassandraRings} does the same with a real node. */
@Timeout(60)
class CassandraTlsTest {
    @AutoClose
    private final EventLoop loop = EventLoop.start("test");

    CassandraTlsTest() throws IOException {}

    private Address start(SSLContext tls) throws Exception {
        Sockets sockets = Sockets.bind(Address.loopback(0));
        Machine member =
                new MemberMachine(MemberSettings.of("gvtest", sockets.address(), List.of()), new SplittableRandom(1));
        SocketDriver host = loop.start(
                tls == null ? member : new TlsMachine(member, tls),
                sockets,
                DriverSettings.named("member"),
                event -> {});
        return host.address();
    }

    private static CassandraTapTest.Ended look(Address member, String... more) {
        List<String> arguments =
                new ArrayList<>(List.of("cassandra", member.toString(), "--cluster", "gvtest", "--once", "--json"));
        arguments.addAll(List.of(more));
        return CassandraTapTest.run(arguments.toArray(String[]::new));
    }

    @Test
    void bothSidesEncryptAndShowTheirCertificates(@TempDir Path folder, @TempDir Path other) throws Exception {
        SSLContext before = SSLContext.getDefault();
        try {
            TestKeys keys = TestKeys.in(folder);
            Address encrypted = start(keys.context());
            Address plain = start(null);
            assertThat(look(encrypted).err()).contains("does not take part in the handshake", "--tls");
            SSLContext.setDefault(keys.context()); // as if Java had been started with these keys
            assertThat(look(encrypted, "--tls").out()).contains("\"status\" : \"alive\"");
            assertThat(look(plain, "--tls").err()).contains("--tls");
            SSLContext.setDefault(TestKeys.in(other).context());
            assertThat(look(encrypted, "--tls").err()).contains("TLS fails: ", "signature check failed");
        } finally {
            SSLContext.setDefault(before);
        }
    }
}
