package dev.grapevine.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.transfer.TransferMessage.Absent;
import dev.grapevine.transfer.TransferMessage.Chunk;
import dev.grapevine.transfer.TransferMessage.Hashes;
import dev.grapevine.transfer.TransferMessage.Request;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ContentTransferTest {
    private static final long MS = 1_000_000;
    private static final long BUDGET = 64 << 20;

    private record Arrival(long atNanos, long order, int from, int to, TransferMessage message) {}

    /** Tampers with a node's messages; returns null to drop one. */
    private interface Tamperer {
        @Nullable
        TransferMessage apply(int from, TransferMessage message);
    }

    private static final class Node implements ContentTransfer.Owner {
        final Map<ContentId, Content> contents = new LinkedHashMap<>();
        final Map<Address, Long> rtts = new LinkedHashMap<>();
        final ContentTransfer transfers;
        int stalls;

        Node(long budget) {
            transfers = new ContentTransfer(this, budget, 2_000 * MS);
        }

        @Override
        public @Nullable Content content(ContentId id) {
            return contents.get(id);
        }

        @Override
        public long rttNanos(Address peer) {
            return rtts.getOrDefault(peer, Long.MAX_VALUE);
        }
    }

    /** Nodes on links that take a millisecond and carry the encoded bytes in order. */
    private static final class Net {
        final List<Node> nodes = new ArrayList<>();
        final PriorityQueue<Arrival> queue = new PriorityQueue<>((a, b) -> a.atNanos() != b.atNanos()
                ? Long.compare(a.atNanos(), b.atNanos())
                : Long.compare(a.order(), b.order()));
        Tamperer tamperer = (from, message) -> message;
        final int[] chunksSent;
        final List<Integer> requestedFrom = new ArrayList<>();
        long now;
        long order;

        Net(int size) {
            for (int i = 0; i < size; i++) nodes.add(new Node(BUDGET));
            chunksSent = new int[size];
        }

        static Address address(int i) {
            return Address.ipv4(0x0A000000 + i, 1);
        }

        void fetch(int node, Content content, int... holders) {
            for (int holder : holders)
                assertThat(nodes.get(node).transfers.fetch(content.id(), address(holder), now))
                        .isTrue();
            perform(node);
        }

        void perform(int index) {
            Node node = nodes.get(index);
            handleEffects(index, node);
            node.transfers.serve(
                    Long.MAX_VALUE, now); // after handling effects, so that chunks that just arrived are forwarded too
            handleEffects(index, node);
        }

        private void handleEffects(int index, Node node) {
            for (ContentTransfer.Effect effect; (effect = node.transfers.poll()) != null; ) {
                switch (effect) {
                    case ContentTransfer.Effect.Send(Address to, TransferMessage message) -> send(index, to, message);
                    case ContentTransfer.Effect.Arrived(Content content, Address from) ->
                        assertThat(node.contents.put(content.id(), content))
                                .as("arrives once")
                                .isNull();
                    case ContentTransfer.Effect.Stalled(ContentId id, int absent) -> node.stalls++;
                }
            }
        }

        private void send(int from, Address to, TransferMessage message) {
            TransferMessage sent = tamperer.apply(from, message);
            if (sent == null) return;
            int receiver = (int) to.low() - 0x0A000000;
            if (sent instanceof Chunk) chunksSent[from]++;
            if (sent instanceof Request) requestedFrom.add(receiver);
            queue.add(new Arrival(now + MS, order++, from, receiver, copy(sent)));
        }

        void run(long nanos) {
            long end = now + nanos;
            while (true) {
                long next = queue.isEmpty() ? Long.MAX_VALUE : queue.peek().atNanos();
                int dueNode = -1;
                for (int i = 0; i < nodes.size(); i++)
                    if (nodes.get(i).transfers.nextDeadlineNanos() < next) {
                        next = nodes.get(i).transfers.nextDeadlineNanos();
                        dueNode = i;
                    }
                if (next > end) break;
                now = Math.max(now, next);
                if (dueNode >= 0) {
                    nodes.get(dueNode).transfers.tick(now);
                } else {
                    Arrival arrival = queue.remove();
                    dueNode = arrival.to();
                    nodes.get(dueNode).transfers.onMessage(address(arrival.from()), arrival.message(), now);
                }
                perform(dueNode);
            }
            now = end;
        }

        void assertHas(int node, byte[] bytes) {
            Content content = nodes.get(node).contents.get(Content.of(bytes).id());
            assertThat(content).isNotNull();
            assertThat(content.bytes()).isEqualTo(bytes);
        }

        int chunksSent() {
            int all = 0;
            for (int sent : chunksSent) all += sent;
            return all;
        }
    }

    private static TransferMessage copy(TransferMessage message) {
        ByteBuffer bytes = ByteBuffer.allocate(message.sizeBytes());
        message.encode(bytes);
        assertThat(bytes.hasRemaining()).as("the size of %s", message).isFalse();
        return decode(bytes.flip());
    }

    private static byte[] bytes(int size, long seed) {
        byte[] bytes = new byte[size];
        RandomGeneratorFactory.of("L64X128MixRandom").create(seed).nextBytes(bytes);
        return bytes;
    }

    private static Content put(Net net, int node, byte[] bytes) {
        Content content = Content.of(bytes);
        net.nodes.get(node).contents.put(content.id(), content);
        return content;
    }

    /** Under a bandwidth limit a request can wait for seconds, and the value may be overwritten meanwhile. */
    @Test
    void aHolderThatDropsRequestedContentSaysSo() {
        Net net = new Net(2);
        ContentId id = put(net, 0, bytes(3_000, 1)).id();
        ContentTransfer holder = net.nodes.getFirst().transfers;
        holder.onMessage(Net.address(1), new Request(id, 0, 1, false), 0);
        net.nodes.getFirst().contents.clear();

        holder.serve(Long.MAX_VALUE, MS);

        assertThat(holder.poll()).isEqualTo(new ContentTransfer.Effect.Send(Net.address(1), new Absent(id)));
        assertThat(holder.hasUploads()).isFalse();
    }

    @ParameterizedTest(name = "{0} bytes")
    @ValueSource(ints = {0, 1, 65_536, 65_537, 3_000_000})
    void aContentFlowsThroughAChainOfNodesAndEachChunkTravelsOnce(int size) {
        Net net = new Net(5);
        byte[] bytes = bytes(size, 1);
        Content content = put(net, 0, bytes);
        for (int i = 1; i < 5; i++)
            net.fetch(i, content, i - 1); // all but node 1 fetch from a node that has no chunk yet
        net.run(1_000 * MS);
        for (int i = 1; i < 5; i++) net.assertHas(i, bytes);
        assertThat(net.chunksSent()).isEqualTo(4 * content.id().chunks());
    }

    @Test
    void aSilentHolderCostsATimeoutAndNothingIsLost() {
        Net net = new Net(3);
        byte[] bytes = bytes(500_000, 2);
        Content content = put(net, 1, bytes);
        put(net, 2, bytes);
        net.tamperer = (from, message) -> from == 1 ? null : message;
        net.fetch(0, content, 1, 2);
        net.run(1_900 * MS);
        assertThat(net.nodes.get(0).contents).isEmpty();
        net.run(200 * MS);
        net.assertHas(0, bytes);
    }

    @Test
    void aHolderWithCorruptChunksCostsOneChunk() {
        Net net = new Net(3);
        byte[] bytes = bytes(2_000_000, 3);
        Content content = put(net, 1, bytes);
        put(net, 2, bytes);
        net.tamperer = (from, message) -> from == 1 && message instanceof Chunk(ContentId id, int i, byte[] b)
                ? new Chunk(id, i, new byte[b.length])
                : message;
        net.fetch(0, content, 1, 2);
        net.run(1_000 * MS);
        net.assertHas(0, bytes);
        assertThat(net.chunksSent).containsExactly(0, 1, content.id().chunks());
    }

    @Test
    void aHolderWithCorruptHashesIsReplaced() {
        Net net = new Net(3);
        byte[] bytes = bytes(2_000_000, 3);
        Content content = put(net, 1, bytes);
        put(net, 2, bytes);
        net.tamperer = (from, message) -> from == 1 && message instanceof Hashes(ContentId id, byte[] hashes)
                ? new Hashes(id, new byte[hashes.length])
                : message;
        net.fetch(0, content, 1, 2);
        net.run(1_000 * MS);
        net.assertHas(0, bytes);
    }

    @Test
    void chunksFromADeadHolderAreNotFetchedAgain() {
        Net net = new Net(3);
        byte[] bytes = bytes(40 * ContentId.CHUNK_BYTES, 9);
        Content content = put(net, 1, bytes);
        put(net, 2, bytes);
        net.tamperer = (from, message) -> from == 1 && net.chunksSent[1] >= 20 ? null : message;
        net.fetch(0, content, 1, 2);
        net.run(10_000 * MS);
        net.assertHas(0, bytes);
        assertThat(net.chunksSent).containsExactly(0, 20, 20);
    }

    @Test
    void aNearerHolderTakesOverEvenIfItIsAddedLater() {
        Net net = new Net(4);
        byte[] bytes = bytes(40 * ContentId.CHUNK_BYTES, 3);
        Content content = put(net, 1, bytes);
        put(net, 2, bytes);
        put(net, 3, bytes);
        net.nodes.get(0).rtts.put(Net.address(1), 80 * MS);
        net.nodes.get(0).rtts.put(Net.address(2), MS);
        net.fetch(0, content, 1); // far away, but the only one
        net.run(5 * MS);
        net.fetch(0, content, 3, 2);
        net.run(1_000 * MS);
        net.assertHas(0, bytes);
        assertThat(net.requestedFrom).startsWith(1, 1).endsWith(2, 2, 2).doesNotContain(3); // node 3 has no known RTT
    }

    @Test
    void aFetchWithoutAHolderReportsThatAndContinuesWithTheNextHolder() {
        Net net = new Net(3);
        byte[] bytes = bytes(100_000, 4);
        Content content = put(net, 2, bytes);
        net.fetch(0, content, 1);
        net.run(10 * MS);
        assertThat(net.nodes.get(0).stalls).isEqualTo(1);
        net.fetch(0, content, 2);
        net.run(10 * MS);
        net.assertHas(0, bytes);
    }

    @Test
    void requestedBytesStayWithinTheBudget() {
        Net net = new Net(2);
        Node small = new Node(1 << 20);
        net.nodes.set(0, small);
        Content tooLarge = put(net, 1, bytes((1 << 20) + 1, 5));
        assertThat(small.transfers.fetch(tooLarge.id(), Net.address(1), 0)).isFalse();
        List<byte[]> all = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            all.add(bytes(600_000, 10 + i));
            net.fetch(0, put(net, 1, all.get(i)), 1);
        }
        assertThat(net.requestedFrom).hasSize(1); // the others wait
        net.run(1_000 * MS);
        for (byte[] bytes : all) net.assertHas(0, bytes);
        for (int i = 0; i < 10_000; i++) small.transfers.fetch(new ContentId(9, i, 0, 0, 0), Net.address(1), net.now);
        assertThat(small.transfers.fetch(new ContentId(9, 10_000, 0, 0, 0), Net.address(1), net.now))
                .as("pending fetches are limited")
                .isFalse();
    }

    @Test
    void aContentWithoutAHolderDoesNotDelayTheOthers() {
        Net net = new Net(2);
        net.nodes.set(0, new Node(1 << 20));
        byte[] bytes = bytes(1 << 20, 6);
        net.fetch(0, Content.of(bytes(1 << 20, 7)), 1);
        net.tamperer = (from, message) -> message instanceof Absent ? null : message;
        net.fetch(0, put(net, 1, bytes), 1);
        net.run(3_000 * MS);
        net.assertHas(0, bytes);
    }

    @Test
    void aHolderStaysWithinItsBudgetAndServesPeersRoundRobin() {
        Net net = new Net(1);
        Content content = put(net, 0, bytes(10 * ContentId.CHUNK_BYTES, 8));
        ContentTransfer holder = net.nodes.get(0).transfers;
        for (int peer = 1; peer <= 2; peer++)
            holder.onMessage(Net.address(peer), new Request(content.id(), 0, 10, false), 0);
        assertThat(holder.serve(4 * ContentId.CHUNK_BYTES, 0)).isEqualTo(4 * ContentId.CHUNK_BYTES);
        List<Address> receivers = new ArrayList<>();
        for (ContentTransfer.Effect effect; (effect = holder.poll()) != null; )
            if (effect instanceof ContentTransfer.Effect.Send send) receivers.add(send.to());
        assertThat(receivers).containsExactly(Net.address(1), Net.address(2), Net.address(1), Net.address(2));
        assertThat(holder.hasUploads()).isTrue();
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void transfersCompleteWithTenPercentLoss(long seed) {
        Net net = new Net(8);
        RandomGenerator random =
                RandomGeneratorFactory.of("L64X128MixRandom").create(Long.getLong("grapevine.seed", seed));
        net.tamperer = (from, message) -> random.nextInt(10) == 0 ? null : message;
        byte[] bytes = bytes(3_000_000, seed);
        Content content = put(net, 0, bytes);
        for (int i = 1; i < 8; i++) net.fetch(i, content, (i - 1) / 2, i == 1 ? 0 : i - 2);
        net.run(300_000 * MS);
        for (int i = 1; i < 8; i++) net.assertHas(i, bytes);
    }

    @Test
    void hostileBytesAreRejectedOrFormAValidMessage() {
        ContentId id = Content.of(bytes(200_000, 1)).id();
        List<TransferMessage> samples = List.of(
                new Request(id, 1, 3, true),
                new Hashes(id, new byte[128]),
                new Chunk(id, 3, new byte[200_000 - 3 * 65_536]),
                new Absent(id));
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(1);
        for (TransferMessage sample : samples) {
            assertThat(copy(sample)).usingRecursiveComparison().isEqualTo(sample);
            ByteBuffer encoded = ByteBuffer.allocate(sample.sizeBytes());
            sample.encode(encoded);
            for (int i = 0; i < 5_000; i++) {
                byte[] bytes = encoded.array().clone();
                for (int flips = random.nextInt(4); flips >= 0; flips--)
                    bytes[random.nextInt(Math.min(40, bytes.length))] = (byte) random.nextInt();
                try {
                    copy(decode(ByteBuffer.wrap(bytes, 0, random.nextInt(bytes.length + 1))));
                } catch (MalformedPacketException malformed) {
                    assertThat(malformed.getStackTrace()).isEmpty();
                }
            }
        }
        ByteBuffer huge = ByteBuffer.wrap(new byte[] {4, (byte) 0xFF, (byte) 0xFF, (byte) 0xFF, 0x7F});
        assertThatThrownBy(() -> decode(huge)).isInstanceOf(MalformedPacketException.class);
    }

    private static TransferMessage decode(ByteBuffer from) {
        return new Absent(ContentId.NONE).visitFields(Fields.reader(from));
    }
}
