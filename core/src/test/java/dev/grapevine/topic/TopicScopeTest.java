package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Event;
import dev.grapevine.core.Explorer;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.SmallScope;
import dev.grapevine.protocol.SmallScope.Bounds;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** n0 publishes three messages and may crash. n1 subscribes, and n2 does so from the start or joins at any step. */
class TopicScopeTest {
    private static final List<Bounds> BOUNDS =
            TestRuns.scope(List.of(new Bounds(4, 2, 1)), List.of(new Bounds(10, 2, 1), new Bounds(5, 3, 2)));
    private static final List<Bounds> CATCH_UP_BOUNDS =
            TestRuns.scope(List.of(new Bounds(4, 3, 2)), List.of(new Bounds(6, 3, 2)));
    private static final long MILLISECOND = 1_000_000;
    private static final int MESSAGES = 3;
    private static final int RETENTION_MILLIS = 10_000; // a gap that nobody can fill is reported when it expires
    private static final TopicSettings SETTINGS =
            new TopicSettings(2 * MILLISECOND, 32 << 20, 64 << 20, 86_400_000 * MILLISECOND, false);
    private static final TopicSettings SMALL_BUFFER =
            new TopicSettings(2 * MILLISECOND, 2 << 20, 64 << 20, 86_400_000 * MILLISECOND, false);
    private static final byte[] LARGE = new byte[700_000];
    private static final String NEWCOMER_SERVED = "a newcomer gets a message of a publisher that has crashed";

    private enum Third {
        N2_IS_A_MEMBER,
        N2_IS_A_NEWCOMER
    }

    @Test
    @Tag("slow")
    void eachMessageArrivesOnceAndInOrderOrIsReportedAsLost() {
        Explorer.Search search = Explorer.explore(
                explorer -> new World(explorer, explorer.choose(List.of(Third.values())), SETTINGS).run());

        assertThat(search.schedules()).isGreaterThan(700);
        assertThat(search.reached())
                .contains(
                        NEWCOMER_SERVED,
                        CoverageProbe.BATCH_REPAIRED,
                        CoverageProbe.BATCH_HELD_BACK,
                        CoverageProbe.BATCHES_LOST);
    }

    /** n1 has the messages of a publisher that has crashed, and its buffer may overflow while a newcomer fetches them. */
    @Test
    @Tag("slow")
    void aNewcomerThatCatchesUpMissesNoMessageSilently() {
        Explorer.Search search =
                Explorer.explore(explorer -> new World(explorer, Third.N2_IS_A_NEWCOMER, SMALL_BUFFER).runCatchUp());

        assertThat(search.schedules()).isGreaterThan(200);
        assertThat(search.reached()).contains(CoverageProbe.BATCH_EVICTED_EARLY, CoverageProbe.BATCHES_LOST);
    }

    private static final class World implements ProtocolNet.Observer<TopicMessage> {
        final Explorer explorer;
        final Guarantee guarantee;
        final boolean hasNewcomer;
        boolean hasOverflowed;
        int retentionMillis = RETENTION_MILLIS;
        final ProtocolNet<TopicMessage, TopicCommand, TopicProtocol> net;
        // For each node, by sequence number.
        final List<BitSet> delivered = List.of(new BitSet(), new BitSet(), new BitSet());
        final List<BitSet> lost = List.of(new BitSet(), new BitSet(), new BitSet());

        World(Explorer explorer, Third third, TopicSettings settings) {
            this.explorer = explorer;
            guarantee = explorer.choose(List.of(Guarantee.RELIABLE, Guarantee.FIFO));
            hasNewcomer = third == Third.N2_IS_A_NEWCOMER;
            net = new ProtocolNet<>(
                    TopicMessage::decode,
                    (self, random) -> new TopicProtocol(self.name(), self.generation(), settings),
                    1);
        }

        void run() {
            var scope = new SmallScope<>(explorer, net);
            net.observe(this);
            net.add(hasNewcomer ? 2 : 3);
            scope.run(100 * MILLISECOND);
            for (int i = 0; i < MESSAGES; i++) net.network().after(i * MILLISECOND, this::publish);
            scope.allow("crashes", net::crash, 0);
            if (hasNewcomer) scope.allow("joins", node -> net.add(), 2);
            scope.runWithFaults(explorer.choose(BOUNDS));
            if (net.size() < 3) net.add();
            scope.settle();
            for (int node = 0; node < net.size(); node++) if (net.isUp(node)) requireAccountedFor(node);
        }

        void runCatchUp() {
            var scope = new SmallScope<>(explorer, net);
            net.observe(this);
            net.add(2);
            // A flood evicts the messages of a quiet publisher only when they are older than the cut-off time.
            retentionMillis += (int) (TopicProtocol.CUT_OFF_NANOS / MILLISECOND);
            for (int i = 0; i <= MESSAGES; i++) {
                scope.run(100 * MILLISECOND);
                publish();
            }
            scope.run(TopicProtocol.CUT_OFF_NANOS + 100 * MILLISECOND);
            net.crash(0);
            net.add();
            scope.runUntil(arrival -> arrival.message().get() instanceof TopicMessage.Payload);
            scope.allow("overflows", this::overflow, 1);
            scope.runWithFaults(explorer.choose(CATCH_UP_BOUNDS));
            scope.settle();
            if (hasOverflowed) delivered.get(1).clear(); // it cannot pass them on any more
            requireAccountedFor(2);
        }

        /** The large messages reach nobody, which keeps the search fast. */
        void overflow(int node) {
            hasOverflowed = true;
            net.network().packetFilter((from, to) -> false);
            for (int i = 0; i < 3; i++)
                net.submit(node, new TopicCommand.Publish("large", Guarantee.BEST_EFFORT, 1_000, LARGE));
            net.run(0);
            net.network().packetFilter((from, to) -> true);
        }

        void publish() {
            if (net.isUp(0)) net.submit(0, new TopicCommand.Publish("topic", guarantee, retentionMillis, new byte[1]));
        }

        @Override
        public void published(int node, Event event) {
            if (event instanceof TopicEvent.Lost loss) lost.get(node).set((int) loss.first(), (int) loss.last() + 1);
            if (event instanceof TopicEvent.Delivered batch && batch.topic().equals("topic"))
                for (long sequence = batch.firstSequence(); sequence <= batch.lastSequence(); sequence++)
                    onDelivered(node, (int) sequence);
        }

        void onDelivered(int node, int sequence) {
            BitSet before = delivered.get(node);
            if (before.get(sequence)) throw new AssertionError("n" + node + " gets message " + sequence + " twice");
            if (guarantee == Guarantee.FIFO && before.length() > sequence)
                throw new AssertionError("n" + node + " gets message " + sequence + " after " + before);
            before.set(sequence);
            if (hasNewcomer && node == 2 && !net.isUp(0)) explorer.reach(NEWCOMER_SERVED);
        }

        /** A node is owed what any survivor has, and what is missing before a message of its own. */
        void requireAccountedFor(int node) {
            BitSet missing = new BitSet();
            for (int holder = 0; holder < net.size(); holder++) if (net.isUp(holder)) missing.or(delivered.get(holder));
            BitSet own = delivered.get(node);
            // Messages from before a node joined are not losses.
            if (!own.isEmpty()) missing.set(hasNewcomer && node == 2 ? own.nextSetBit(0) : 1, own.length());
            missing.andNot(own);
            missing.andNot(lost.get(node));
            if (!missing.isEmpty())
                throw new AssertionError("n" + node + " has neither the messages " + missing + " nor a loss event");
        }
    }
}
