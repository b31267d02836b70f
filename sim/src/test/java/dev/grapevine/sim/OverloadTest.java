package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.SyncCommand;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.Membership;
import dev.grapevine.swim.MembershipSettings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Overload must not feed itself: the cluster recovers once its capacity is again well above what it needs when idle. */
class OverloadTest implements Observer {
    private static final int NODES = 100;
    private static final MembershipSettings SETTINGS = MembershipSettings.of(Profile.LOCAL);
    private static final int SLOWDOWN = 6; // an idle cluster then uses about a third of the shared processor
    private static final Duration RECOVERY = Duration.ofSeconds(60); // a quarantine may have to run out

    private final Simulation sim = Simulation.of(Long.getLong("grapevine.seed", 1));
    private int suspicions;

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (effect instanceof Effect.Publish(MemberChanged change) && change.kind() == Kind.SUSPECTED) suspicions++;
    }

    @Test
    @Tag("slow")
    void slowMembersRecover() {
        startAndSettle();
        for (Host host : sim.hosts()) sim.slow(host, Duration.ofMillis(200));
        sim.runFor(Duration.ofSeconds(20));
        // An idle member handles about ten inputs per second. Half this capacity is the known limit in native.md.
        for (Host host : sim.hosts()) sim.slow(host, Duration.ofMillis(5));
        assertRecoversForGood();
    }

    @Test
    @Tag("nightly")
    void congestedLinksRecover() {
        startAndSettle();
        for (Host host : sim.hosts()) sim.bandwidth(host, 200);
        sim.runFor(Duration.ofSeconds(20));
        // An idle member sends about 300 bytes per second.
        for (Host host : sim.hosts()) sim.bandwidth(host, 10_000);
        assertRecoversForGood();
    }

    @Test
    @Tag("slow")
    void aPauseOfAllMembersCausesNoUpdates() {
        startAndSettle();
        int digest = membership(sim.hosts().getFirst()).digest();
        sim.hosts().forEach(sim::pause);
        sim.runFor(Duration.ofSeconds(5));
        sim.hosts().forEach(sim::resume);
        sim.runFor(Duration.ofSeconds(5));
        assertThat(membership(sim.hosts().getFirst()).digest()).isEqualTo(digest);
    }

    @Test
    @Tag("slow")
    void aMassJoinOnABusyProcessorSuspectsNobody() {
        SharedProcessor processor = new SharedProcessor(sim);
        processor.setSlowdown(3 * SLOWDOWN);
        start();
        assertThat(processor.runUntil(this::hasConverged, RECOVERY)).isTrue();
        assertThat(suspicions).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 100})
    @Tag("slow")
    void starvedMembersDoNotSuspectEachOther(int factor) {
        startAndSettle();
        SharedProcessor processor = new SharedProcessor(sim);
        processor.setSlowdown(factor * SLOWDOWN);
        processor.runFor(Duration.ofSeconds(60));
        processor.setSlowdown(SLOWDOWN);
        processor.runFor(Duration.ofSeconds(5));
        assertThat(suspicions).isZero();
    }

    @Test
    @Tag("slow")
    void failuresAreDetectedWhileTheOverloadLasts() {
        startAndSettle();
        SharedProcessor processor = new SharedProcessor(sim);
        processor.setSlowdown(5 * SLOWDOWN);
        processor.runFor(Duration.ofSeconds(5));
        for (Host host : sim.hosts()) {
            if (host.index() % 20 == 5) sim.powerOff(host);
            if (host.index() % 20 == 15) sim.crash(host);
        }
        assertThat(processor.runUntil(this::hasConverged, RECOVERY.multipliedBy(2)))
                .isTrue();
    }

    private void start() {
        sim.onEvent(this);
        for (int i = 0; i < NODES; i++) sim.add(start -> TestNodes.node(start, SETTINGS, null));
        sim.runFor(Duration.ZERO);
        List<String> seeds = List.of(sim.hosts().getFirst().address().toString());
        for (Host host : sim.hosts()) {
            if (host.index() > 0) sim.command(host, new MemberCommand.Join(seeds));
            sim.command(host, new SyncCommand.Start());
        }
    }

    private void startAndSettle() {
        start();
        sim.runFor(Duration.ofSeconds(3));
        assertThat(hasConverged()).isTrue();
    }

    private void assertRecoversForGood() {
        sim.runFor(RECOVERY);
        suspicions = 0;
        sim.runFor(Duration.ofSeconds(10));
        assertThat(suspicions).isZero();
        assertThat(hasConverged()).isTrue();
    }

    /** Returns whether every running member lists the running members as alive and the others as failed. */
    private boolean hasConverged() {
        for (Host host : sim.hosts()) {
            if (!host.isUp()) continue;
            for (Host other : sim.hosts()) {
                Member member = membership(host).member("n" + other.index());
                if (member == null || member.status() != (other.isUp() ? Status.ALIVE : Status.FAILED)) return false;
            }
        }
        return true;
    }

    private static Membership membership(Host host) {
        return ((NodeMachine) Objects.requireNonNull(host.machine())).membership();
    }
}
