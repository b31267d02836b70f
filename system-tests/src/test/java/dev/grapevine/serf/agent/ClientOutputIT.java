package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares three outputs line by line, for every command and its error cases: the real client with the real agent, the
 * real client with our agent, and our client with the real agent. Addresses, clocks, queues and the runtime's version
 * are left out, because they differ between runs. So is the usage text, which is our own.
 */
@Tag("serf")
@Tag("long")
class ClientOutputIT {
    private static final String LONG = "x".repeat(600);
    private static final String SHORT = "-timeout=700ms";
    private static final String KEY = "AAECAwQFBgcICQoLDA0ODw==";
    private static final Pattern VOLATILE = Pattern.compile(
            "(?m)^.*(version = |\"version\": \"|_procs|goroutines|(event|query|member)_time|_queue|Query time).*$");

    @AutoClose
    private static LoopbackAgents agents;

    private static SerfProcess real;
    private static SerfProcess ours;

    @BeforeAll
    static void startOneOfEach() throws IOException {
        agents = new LoopbackAgents(); // not in an initializer, where a skip would be an error
        String handler = "-event-handler=query:load=cat; echo done";
        real = agents.start(SerfProcess.Kind.REAL, "alpha", "-tag=role=web", handler);
        ours = agents.start(SerfProcess.Kind.OURS, "alpha", "-tag=role=web", handler);
    }

    static Stream<String> commands() {
        return Stream.of(
                "members",
                "members -detailed",
                "members -format=json",
                "members -format=xml",
                "members -name=al.*",
                "members -name nosuch",
                "members -bogus",
                "members -tag foo",
                "members -role=w",
                "members -tag role=w.*",
                "members -status=alive",
                "members -rpc-addr=127.0.0.1:1",
                "event",
                "event a b c",
                "event foo bar",
                "event -coalesce=false foo",
                "event -coalesce=maybe foo",
                "event -rpc-addr=127.0.0.1 foo",
                "event " + LONG,
                "query " + SHORT + " load hi",
                "query " + SHORT + " -no-ack load hi",
                "query " + SHORT + " -format=json load hi",
                "query " + SHORT + " -format=json -no-ack nohandler",
                "query " + SHORT + " -node=unknown load",
                "query " + SHORT + " -node=alpha -tag role=^w load",
                "query -timeout=bad foo",
                "query -relay-factor=300 foo",
                "query -format=xml foo",
                "query _serf_x",
                "query",
                "query -tag x foo",
                "query " + LONG + LONG,
                "tags",
                "tags -set a",
                "tags -set a=b -delete nosuch",
                "tags -set big=" + LONG,
                "join",
                "join 127.1.1.1",
                "join 127.1.1.1 127.1.1.2:99",
                "join -replay 127.1.1.1:1",
                "force-leave",
                "force-leave a b",
                "force-leave nosuch",
                "force-leave -prune nosuch",
                "info",
                "info -format json",
                "info -format=yaml",
                "keys -list",
                "keys -install=abc",
                "keys -install=a!==",
                "keys -install=" + KEY,
                "keys -use=" + KEY,
                "keys -remove=" + KEY,
                "keys",
                "keys -list -install=x",
                "rtt",
                "rtt x",
                "rtt alpha x",
                "rtt a b c",
                "reachability",
                "monitor -log-level=foo",
                "nosuch",
                "");
    }

    @ParameterizedTest(name = "serf {0}")
    @MethodSource("commands")
    void bothAgentsAndBothClientsPrintTheSame(String line) throws Exception {
        try {
            compare(line);
        } catch (AssertionError e) {
            // On a busy machine a handler may finish after the short query timeout.
            if (!line.contains(SHORT)) throw e;
            compare(line.replace(SHORT, "-timeout=7s"));
        }
    }

    private static void compare(String line) throws Exception {
        List<String> args = new ArrayList<>(Arrays.asList(line.split(" ")));
        args.removeIf(String::isEmpty);
        String[] command = args.toArray(String[]::new);
        SerfProcess.Result expected = normalize(real.run(SerfProcess.Kind.REAL, command));
        assertThat(normalize(ours.run(SerfProcess.Kind.REAL, command)))
                .as("the real client with our agent")
                .isEqualTo(expected);
        SerfProcess.Result client = normalize(real.run(SerfProcess.Kind.OURS, command));
        assertThat(withoutUsage(client.out()))
                .as("our client with the real agent")
                .isEqualTo(withoutUsage(expected.out()));
        assertThat(client.status()).isEqualTo(expected.status());
        if (!expected.err().startsWith("Usage")) assertThat(client.err()).isEqualTo(expected.err());
    }

    private static SerfProcess.Result normalize(SerfProcess.Result result) {
        String out = result.out().replaceAll("127\\.\\d+\\.\\d+\\.[12]:7946", "ADDRESS");
        out = out.replaceAll("(illegal|invalid) base64.*", "BASE64 ERROR"); // the decoders word it differently
        return new SerfProcess.Result(result.status(), VOLATILE.matcher(out).replaceAll(""), result.err());
    }

    private static String withoutUsage(String out) {
        int usage = out.indexOf("Usage:");
        return usage < 0 ? out : out.substring(0, usage);
    }
}
