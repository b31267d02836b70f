package dev.grapevine.node.logging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.runtime.DatagramFilter;
import dev.grapevine.runtime.SocketEnvironment;
import dev.grapevine.stack.NodeEvent.LagChanged;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.engine.PacketsRejected;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class EventLoggerIT {
    private static final Address PEER = Address.loopback(7946);

    private final LinkedBlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final EventLogger logger =
            new EventLogger("a", level -> level != Level.DEBUG, (level, text) -> lines.add(level + " " + text));

    private static MemberChanged change(Kind kind, String name, Status status, String source) {
        Member member = new Member(name, 1, 0, status, PEER, Tags.NONE, 1, 1);
        Evidence why = new Evidence(0, status, 0, source, List.of(), List.of(), 0, null, 0, "no probe was answered");
        return new MemberChanged(kind, member, null, why);
    }

    private String next() throws InterruptedException {
        return lines.poll(10, TimeUnit.SECONDS);
    }

    @Test
    void eachChangeIsLoggedWithItsReason() throws Exception {
        logger.onEvent(change(Kind.JOINED, "b", Status.ALIVE, "b"));
        logger.onEvent(change(Kind.SUSPECTED, "b", Status.SUSPECT, "c"));
        logger.onEvent(change(Kind.FAILED, "b", Status.FAILED, "c"));
        logger.onEvent(new PacketsRejected(PEER, Reason.UNKNOWN_KEY, 3));
        assertThat(next()).isEqualTo("INFO new members: b");
        assertThat(next()).isEqualTo("WARN b failed: no probe was answered (reported by c)");
        assertThat(next()).isEqualTo("WARN dropped 3 packets from 127.0.0.1:7946: encrypted with an unknown key");
    }

    @Test
    void updatesThatAreGivenUpAreLogged() throws Exception {
        logger.onEvent(new StateEvent.GapClosed());
        assertThat(next()).startsWith("WARN gave up on some writes of a process that has ended");
    }

    @Test
    void aNodeThatAcceptsPlaintextDespiteItsKeySaysSo() throws Exception {
        UnaryOperator<NodeSettings> logged = settings -> {
            logger.started(settings.address(), settings);
            return settings;
        };
        new SocketEnvironment(null, DatagramFilter.NONE, null, logged, UnaryOperator.identity())
                .start(Grapevine.builder("a").encryptionKey(new byte[32]).encryptionMode(EncryptionMode.PREFER)::start)
                .kill();
        assertThat(next()).startsWith("INFO listening on").endsWith("encrypted");
        assertThat(next()).startsWith("WARN encryption mode prefer: this node accepts plaintext");
    }

    @Test
    void aFaultOfManyPathsIsOneLineWithItsRemedy() throws Exception {
        List<PathStatus> paths = new ArrayList<>();
        for (String member : List.of("c", "b"))
            paths.add(new PathStatus(member, PEER, Reachability.BLOCKED, Reachability.WORKS, 1_200, false, null));
        logger.onPaths(List.copyOf(paths));
        logger.onPaths(List.of(paths.getFirst())); // too soon
        logger.onEvent(change(Kind.JOINED, "b", Status.ALIVE, "b"));
        logger.onEvent(new LagChanged(true, 5_000_000_000L));
        assertThat(next())
                .isEqualTo(
                        "WARN UDP to b (127.0.0.1:7946), c (127.0.0.1:7946) is blocked: open the port for UDP, or set transport to tcp");
        assertThat(next()).startsWith("WARN replicated state was last known to be current 5.0 s ago: check");
    }

    @Test
    void suppressedLinesAreCounted() throws Exception {
        for (int i = 0; i < 100; i++) logger.onEvent(change(Kind.JOINED, "m" + i, Status.ALIVE, "m" + i));
        for (int i = 100; i < 200; i++) logger.onEvent(change(Kind.FAILED, "m" + i, Status.FAILED, "c"));
        for (int i = 0; i < 20; i++) assertThat(next()).startsWith("WARN m");
        await().pollInSameThread().until(() -> {
            logger.afterInput();
            return !lines.isEmpty();
        }); // as the event loop does, until the window ends
        assertThat(next()).isEqualTo("INFO 80 log lines were suppressed");
        assertThat(next()).isEqualTo("INFO new members: m0, m1, m2, m3, m4 and 95 more");
    }
}
