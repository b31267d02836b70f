package dev.grapevine.state;

import dev.grapevine.core.Event;
import dev.grapevine.core.Limits;
import dev.grapevine.protocol.ProtocolNet;
import java.util.List;
import java.util.function.IntConsumer;

/** Three replicas with disks on a {@link ProtocolNet}, for the small scopes. */
final class ThreeReplicas {
    static final long SECOND = 1_000_000_000L;
    static final int[] ALL = {0, 1, 2};

    final ProtocolNet<StateMessage, StateCommand, StateReplica> net;
    private final StateSettings settings;
    private final List<Disk> disks;
    private IntConsumer invariant = node -> {};

    /** Starts with empty disks. */
    ThreeReplicas(Limits limits) {
        this(limits, StateSettings.DEFAULT_SEPARATION_NANOS);
    }

    ThreeReplicas(Limits limits, long maxSeparationNanos) {
        this(
                new StateSettings(SECOND / 5, 60 * SECOND, StateSettings.UNLIMITED)
                        .withLimits(limits)
                        .withMaxSeparationNanos(maxSeparationNanos),
                List.of(new Disk(), new Disk(), new Disk()),
                1,
                SECOND);
    }

    private ThreeReplicas(StateSettings settings, List<Disk> disks, long generation, long startNanos) {
        this.settings = settings;
        this.disks = disks;
        net = new ProtocolNet<>(
                StateMessage::decode,
                (self, random) -> {
                    var replica = new StateReplica(self.name(), self.generation(), settings, random, 0);
                    replica.enablePersistence();
                    return replica;
                },
                1);
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void published(int node, Event event) {
                disks.get(node).write(event);
            }

            @Override
            public void handled(int node) {
                invariant.accept(node);
            }
        });
        net.runUntil(startNanos);
        for (Disk disk : disks) net.submit(net.addWithGeneration(generation), disk.restore());
        net.run(0);
    }

    /**
     * Returns new processes with copies of the disks. A search thus runs a long history once, and not for each
     * schedule.
     */
    ThreeReplicas restartedCopy() {
        long generation = 0;
        for (int node : ALL)
            generation = Math.max(generation, net.context(node).self().generation());
        return new ThreeReplicas(settings, disks.stream().map(Disk::copy).toList(), generation + 1, net.nowNanos());
    }

    /** Checks a node after each of its inputs. */
    void checkAlways(IntConsumer check) {
        invariant = check;
    }

    void restart(int node) {
        net.restart(node);
        net.submit(node, disks.get(node).restore());
    }

    LocalWrite write(int node, StateCommand.Update update) {
        return (LocalWrite) net.submit(node, update).result();
    }

    StateStore store(int node) {
        return net.node(node).store();
    }

    /** Returns whether a node claims to have this write, or what has replaced it. */
    boolean hasSeen(int node, LocalWrite write) {
        return store(node).visibleVersion(write.origin()) >= write.version();
    }
}
