package dev.grapevine.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests complete nodes on a simulated network. */
class BitcoinMachineTest {
    private static final Header GENESIS = Network.REGTEST.genesis();

    private final Simulation sim = Simulation.of(1);
    private final List<BitcoinEvent> events = new ArrayList<>();
    private final Map<ScriptedPeer, Host> scriptedHosts = new HashMap<>();

    BitcoinMachineTest() {
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(BitcoinEvent event)) events.add(event);
            }
        });
    }

    private static Address address(int host) {
        return Address.ipv4(0x0A00_0001 + host, 7946);
    }

    private Host node(int... peers) {
        return node(null, peers);
    }

    private Host node(Validator validator, int... peers) {
        return sim.add(start -> {
            BitcoinSettings settings = BitcoinSettings.of(Network.REGTEST, start.address())
                    .peers(IntStream.of(peers)
                            .mapToObj(BitcoinMachineTest::address)
                            .toList());
            return new BitcoinMachine(validator == null ? settings : settings.validator(validator), start.random());
        });
    }

    private ScriptedPeer scriptedPeer(int to) {
        ScriptedPeer scriptedPeer = new ScriptedPeer(address(to));
        scriptedHosts.put(scriptedPeer, sim.add(start -> scriptedPeer));
        run(1);
        return scriptedPeer;
    }

    private void send(ScriptedPeer scriptedPeer, Message message) {
        sim.command(scriptedHosts.get(scriptedPeer), ScriptedPeer.send(message));
        run(1);
    }

    private void run(int seconds) {
        sim.runFor(Duration.ofSeconds(seconds));
    }

    private <T> T execute(Host host, BitcoinCommand command, Class<T> type) {
        CommandResult reply = sim.command(host, command);
        sim.runFor(Duration.ofMillis(1));
        return type.cast(reply.result());
    }

    private BitcoinStatus status(Host host) {
        return execute(host, new BitcoinCommand.Status(), BitcoinStatus.class);
    }

    private void mine(Host host, List<Block> blocks) {
        for (Block block : blocks) sim.command(host, new BitcoinCommand.SendBlock(block));
        run(1);
    }

    private <T> List<T> events(Class<T> type) {
        return events.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Test
    @Tag("slow")
    void blocksTravelAlongALineAndANewNodeCatchesUp() {
        List<Host> line = List.of(node(), node(0), node(1));
        run(1);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1_200);
        mine(line.get(0), blocks);
        run(5);
        assertThat(line).allMatch(host -> status(host).height() == 1_200);
        Host late = node(2);
        run(3);
        assertThat(status(late).tip()).isEqualTo(blocks.getLast().header().hash());
        mine(line.get(0), Fixtures.chain(blocks.getLast().header(), 1_200, 0, 1));
        assertThat(status(late).height()).isEqualTo(1_201);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
        Propagation propagation =
                execute(line.get(1), new BitcoinCommand.Newest(1), List.class).get(0) instanceof Propagation found
                        ? found
                        : null;
        assertThat(propagation).isNotNull();
        assertThat(propagation.isBlock()).isTrue();
        assertThat(propagation.delivered().peer()).isEqualTo(address(0));
        assertThat(propagation.relayedTo()).hasSize(1);
    }

    /** As on a large network, where a relay does not need old blocks. */
    @Test
    void aNodeMayKeepOnlyTheNewestBlocks() {
        Host full = node();
        Host small = sim.add(start -> new BitcoinMachine(
                BitcoinSettings.of(Network.REGTEST, start.address())
                        .peers(List.of(address(0)))
                        .blocks(10, 1_000_000),
                start.random()));
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 3_000);
        mine(full, blocks);
        run(5);
        assertThat(status(small).height()).isEqualTo(3_000);
        assertThat(status(small).blockBytes())
                .isEqualTo(blocks.subList(2_990, 3_000).stream()
                        .mapToLong(stored -> stored.bytes(true).length)
                        .sum());
        ScriptedPeer scriptedPeer = scriptedPeer(1);
        assertThat(scriptedPeer.received(Message.Version.class))
                .singleElement()
                .matches(remote -> remote.services() == Peer.WITNESS);
    }

    @Test
    @Tag("slow")
    void aTransactionReachesEveryNodeOnceAndNeedsItsParents() {
        node();
        for (int i = 1; i < 20; i++) node(i - 1, i / 2, i / 3);
        List<Host> all = sim.hosts();
        run(2);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 101);
        mine(all.getFirst(), blocks);
        run(5);
        int[] delivered = new int[1];
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.WriteStream(long stream, var bytes)
                        && new String(bytes.array(), 4, 4, java.nio.charset.StandardCharsets.US_ASCII).equals("tx\0\0"))
                    delivered[0]++;
            }
        });
        Transaction parent = Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 2, 1_000);
        Transaction child = Fixtures.spend(parent, 1, 1, 1_000);
        assertThat(sim.command(all.get(3), new BitcoinCommand.Send(child))).satisfies(reply -> {
            run(1);
            assertThat(reply.rejectionMessage()).contains("unknown");
        });
        sim.command(all.get(3), new BitcoinCommand.Send(parent));
        sim.command(all.get(3), new BitcoinCommand.Send(child));
        run(120);
        assertThat(all).allMatch(host -> status(host).mempoolSize() == 2);
        assertThat(delivered[0]).isEqualTo(2 * 19); // once to each other node
        Block confirming = Fixtures.block(blocks.getLast().header(), 102, 0, List.of(parent, child));
        mine(all.get(19), List.of(confirming));
        run(5);
        assertThat(all)
                .allMatch(
                        host -> status(host).mempoolSize() == 0 && status(host).height() == 102);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
    }

    @Test
    void aReorgAfterAPartitionReturnsTransactionsToTheMempool() {
        List<Host> nodes = List.of(node(), node(0), node(1), node(2));
        run(1);
        List<Block> common = Fixtures.chain(GENESIS, 0, 0, 101);
        mine(nodes.getFirst(), common);
        run(2);
        Header fork = common.getLast().header();
        Partition cut = Partition.split(4, 2);
        sim.network().partition(cut);
        Transaction transaction =
                Fixtures.spend(common.getFirst().transactions().getFirst(), 0, 1, 1_000);
        mine(nodes.get(0), List.of(Fixtures.block(fork, 102, 1, List.of(transaction))));
        List<Block> longer = Fixtures.chain(fork, 101, 2, 3);
        mine(nodes.get(3), longer);
        run(30);
        sim.network().heal(cut);
        run(60);
        assertThat(nodes)
                .allMatch(host ->
                        status(host).tip().equals(longer.getLast().header().hash()));
        assertThat(status(nodes.get(0)).mempoolSize()).isEqualTo(1);
        assertThat(events(BitcoinEvent.TipChanged.class))
                .anyMatch(event -> event.removed().size() == 1 && event.added() > 1);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
    }

    @Test
    void aMutatedBlockDisconnectsItsSenderButTheOriginalIsAccepted() {
        Host node = node();
        ScriptedPeer attacker = scriptedPeer(0);
        Block block = Fixtures.block(GENESIS, 1, 0, List.of());
        Transaction spend = Fixtures.spend(block.transactions().getFirst(), 0, 1, 1_000);
        Block three = Fixtures.block(GENESIS, 1, 0, List.of(spend, Fixtures.spend(spend, 0, 1, 1_000)));
        List<Transaction> doubled = new ArrayList<>(three.transactions());
        doubled.add(doubled.getLast());
        send(attacker, new Message.BlockData(new Block(three.header(), doubled)));
        assertThat(attacker.isOpen).isFalse();
        assertThat(events(BitcoinEvent.Misbehaved.class))
                .singleElement()
                .matches(event -> event.evidence().contains("repeated"));
        mine(node, List.of(three));
        assertThat(status(node).height()).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void badBytesAreCountedAndFloodsAreBounded() {
        Host node = node();
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        byte[] broken = ScriptedPeer.send(new Message.Ping(5)).bytes().clone();
        broken[20]++;
        Host host = sim.hosts().get(1);
        sim.command(host, new ScriptedPeer.Send(broken));
        send(scriptedPeer, new Message.Raw("unheardof", new byte[100_000]));
        List<InventoryVector> items = IntStream.range(0, 50_000)
                .mapToObj(i -> new InventoryVector(InventoryVector.WTX, new Hash(i, i, 0, 9)))
                .toList();
        for (int i = 0; i < 3; i++) send(scriptedPeer, new Message.Inv(items));
        run(3);
        assertThat(scriptedPeer.isOpen).isTrue();
        assertThat(scriptedPeer.received(Message.GetData.class).stream()
                        .mapToInt(message -> message.items().size())
                        .sum())
                .isEqualTo(5_000);
        BitcoinPeer peer = status(node).peers().getFirst();
        assertThat(peer.ignored()).isEqualTo(1);
        assertThat(peer.misbehavior()).contains("checksum");
        send(scriptedPeer, new Message.GetData(items));
        assertThat(scriptedPeer.received(Message.NotFound.class).getFirst().items())
                .hasSize(50_000);
        send(scriptedPeer, new Message.Ping(77));
        assertThat(scriptedPeer.received(Message.Pong.class)).contains(new Message.Pong(77));
        Block header = Fixtures.block(GENESIS, 1, 0, List.of());
        Header bad = header.header();
        int nonce = 0;
        while (bad.hasProofOfWork())
            bad = Header.of(1, bad.previous(), bad.merkleRoot(), bad.time(), bad.bits(), nonce++);
        send(scriptedPeer, new Message.Headers(List.of(bad)));
        assertThat(scriptedPeer.isOpen).isFalse();
    }

    @Test
    void aTransactionIsRequestedFromOneAnnouncerAndThenFromTheNext() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction transaction =
                Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        ScriptedPeer silent = scriptedPeer(0);
        send(silent, new Message.Inv(List.of(new InventoryVector(InventoryVector.TX, transaction.id()))));
        ScriptedPeer helpful = scriptedPeer(0);
        send(helpful, new Message.Inv(List.of(new InventoryVector(InventoryVector.TX, transaction.id()))));
        run(30);
        List<InventoryVector> wanted =
                List.of(new InventoryVector(InventoryVector.TX | InventoryVector.WITNESS, transaction.id()));
        assertThat(silent.received(Message.GetData.class)).containsExactly(new Message.GetData(wanted));
        assertThat(helpful.received(Message.GetData.class)).isEmpty();
        run(60);
        assertThat(helpful.received(Message.GetData.class)).containsExactly(new Message.GetData(wanted));
        send(helpful, new Message.TransactionData(transaction));
        assertThat(status(node).mempoolSize()).isEqualTo(1);
        assertThat(events(BitcoinEvent.RequestTimedOut.class)).hasSize(1);
        assertThat(Set.copyOf(
                        status(node).peers().stream().map(BitcoinPeer::timeouts).toList()))
                .contains(1L, 0L);
    }

    @Test
    void aCompactBlockIsReconstructedWithOneRequest() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 101);
        mine(node, blocks);
        Transaction known = Fixtures.spend(blocks.get(0).transactions().getFirst(), 0, 1, 1_000);
        Transaction unknown = Fixtures.spend(blocks.get(1).transactions().getFirst(), 0, 1, 1_000);
        sim.command(node, new BitcoinCommand.Send(known));
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        Block block = Fixtures.block(blocks.getLast().header(), 102, 0, List.of(known, unknown));
        Message.CompactBlock bare = new Message.CompactBlock(block.header(), 5, List.of(), List.of());
        dev.grapevine.bitcoin.ShortIds shortIds = dev.grapevine.bitcoin.ShortIds.of(bare);
        send(
                scriptedPeer,
                new Message.CompactBlock(
                        block.header(),
                        5,
                        List.of(shortIds.id(known), shortIds.id(unknown)),
                        List.of(new Message.PrefilledTransaction(
                                0, block.transactions().getFirst()))));
        assertThat(scriptedPeer.received(Message.GetBlockTransactions.class))
                .containsExactly(new Message.GetBlockTransactions(block.header().hash(), List.of(2)));
        send(scriptedPeer, new Message.BlockTransactions(block.header().hash(), List.of(unknown)));
        assertThat(status(node).height()).isEqualTo(102);
        assertThat(status(node).mempoolSize()).isZero();
    }

    /** A peer that announces a header and withholds the block does not stall the sync. */
    @Test
    void survivesAWithheldBlockAndALowWorkFork() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 200);
        mine(node, blocks);
        ScriptedPeer attacker = scriptedPeer(0);
        List<Header> fork =
                Fixtures.chain(GENESIS, 0, 9, 50).stream().map(Block::header).toList();
        send(attacker, new Message.Headers(fork));
        assertThat(status(node).headers()).isEqualTo(200);
        send(attacker, new Message.GetHeaders(List.of(fork.getLast().hash()), Hash.ZERO));
        assertThat(attacker.received(Message.Headers.class).getLast().headers())
                .hasSize(200); // the fork was not stored
        Header last = blocks.getLast().header();
        List<Header> withheld =
                Fixtures.chain(last, 200, 5, 2).stream().map(Block::header).toList();
        send(attacker, new Message.Headers(withheld));
        assertThat(attacker.received(Message.GetData.class)).isNotEmpty();
        assertThat(status(node).headers()).isEqualTo(202);
        Host honest = node(0);
        mine(honest, List.of());
        run(5);
        List<Block> rest = Fixtures.chain(last, 200, 6, 1);
        mine(honest, rest);
        assertThat(status(node).tip()).isEqualTo(rest.getLast().header().hash());
        run(10);
        assertThat(attacker.isOpen).isFalse();
        assertThat(events(BitcoinEvent.RequestTimedOut.class))
                .hasSize(2)
                .allMatch(event -> event.peer().host().equals(address(1).host()));
    }

    /** Without a validator, an invalid signature may cost one connection but never all of them. */
    @Test
    void aTransactionRejectedByTheCanaryIsNotRelayed() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 2);
        mine(node, blocks);
        Transaction good = Fixtures.spend(blocks.get(0).transactions().getFirst(), 0, 1, 1_000);
        Transaction bad = Fixtures.spend(blocks.get(1).transactions().getFirst(), 0, 1, 1_000);
        ScriptedPeer source = scriptedPeer(0);
        List<ScriptedPeer> canaries = List.of(scriptedPeer(0), scriptedPeer(0), scriptedPeer(0));
        sim.command(sim.hosts().get(1), ScriptedPeer.send(new Message.TransactionData(bad)));
        sim.runUntil(() -> canaries.stream().anyMatch(candidate -> offered(candidate, bad)), Duration.ofSeconds(20));
        List<ScriptedPeer> first =
                canaries.stream().filter(candidate -> offered(candidate, bad)).toList();
        assertThat(first).hasSize(1);
        Host canary = sim.hosts().get(2 + canaries.indexOf(first.getFirst()));
        sim.command(
                canary,
                ScriptedPeer.send(
                        new Message.GetData(List.of(new InventoryVector(InventoryVector.WTX, bad.witnessId())))));
        sim.runFor(Duration.ofMillis(100));
        sim.crash(canary);
        run(60);
        assertThat(canaries.stream().filter(candidate -> offered(candidate, bad)))
                .hasSize(1);
        assertThat(events(BitcoinEvent.Rejected.class))
                .singleElement()
                .matches(event -> event.reason().contains("disconnected after receiving it"));
        assertThat(source.isOpen).isTrue(); // one rejection proves nothing

        sim.command(sim.hosts().get(1), ScriptedPeer.send(new Message.TransactionData(good)));
        run(60);
        assertThat(canaries.stream().filter(candidate -> offered(candidate, good)))
                .hasSize(2); // the two remaining peers
    }

    private static boolean offered(ScriptedPeer scriptedPeer, Transaction transaction) {
        return scriptedPeer.received(Message.Inv.class).stream()
                .flatMap(message -> message.items().stream())
                .anyMatch(item -> item.hash().equals(transaction.witnessId()));
    }

    /** Witnesses are malleable. If each variant took mempool space, removing one would not free it. */
    @Test
    void aWitnessVariantDoesNotEnterTheMempool() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction transaction =
                Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        for (int form = 0; form < 3; form++)
            send(scriptedPeer, new Message.TransactionData(Fixtures.withWitness(transaction, form)));
        assertThat(events(BitcoinEvent.Accepted.class)).hasSize(1);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
    }

    /** Otherwise the sender of an invalid signature could have it relayed to all peers, which would ban this node. */
    @Test
    void theSourceCannotReleaseItsOwnTransaction() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction bad = Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        ScriptedPeer source = scriptedPeer(0);
        List<ScriptedPeer> canaries = List.of(scriptedPeer(0), scriptedPeer(0), scriptedPeer(0));
        send(source, new Message.TransactionData(bad));
        send(source, new Message.Inv(List.of(new InventoryVector(InventoryVector.WTX, bad.witnessId()))));
        send(
                scriptedPeer(0),
                new Message.Inv(List.of(
                        new InventoryVector(InventoryVector.WTX, bad.witnessId())))); // colluding with the source
        run(14);
        assertThat(canaries.stream().filter(candidate -> offered(candidate, bad)))
                .hasSizeLessThan(2);
    }

    @Test
    void theHistoryOfAnnouncementsStaysBounded() {
        BitcoinContext context =
                new BitcoinContext(BitcoinSettings.of(Network.REGTEST, address(0)), new java.util.Random(1));
        Peer peer = new Peer(1, address(1), Peer.Origin.INBOUND, context);
        Transaction coinbase = Fixtures.coinbase(1, 0);
        for (int i = 0; i < 12_000; i++) {
            Transaction transaction = Fixtures.withWitness(Fixtures.spend(coinbase, 0, 1, i), 0);
            context.propagation.onAnnounced(transaction.witnessId(), false, peer, Propagation.Form.INV);
            context.propagation.onDelivered(transaction, peer);
        }
        assertThat(context.propagation.newest(Integer.MAX_VALUE)).hasSizeLessThanOrEqualTo(5_000);
    }

    /** A peer may disconnect by chance just after receiving a transaction. */
    @Test
    void rejectionsHoursApartDoNotBanTheSource() {
        assertThat(isOpenAfterThreeRejections(3_600)).isTrue();
    }

    @Test
    void threeRejectionsInARowBanTheSource() {
        assertThat(isOpenAfterThreeRejections(1)).isFalse();
    }

    private boolean isOpenAfterThreeRejections(int pauseSeconds) {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 3);
        mine(node, blocks);
        ScriptedPeer source = scriptedPeer(0);
        for (Block mined : blocks) {
            Transaction transaction = Fixtures.spend(mined.transactions().getFirst(), 0, 1, 1_000);
            ScriptedPeer canary = scriptedPeer(0);
            send(source, new Message.TransactionData(transaction));
            sim.runUntil(() -> offered(canary, transaction), Duration.ofSeconds(19));
            InventoryVector wanted = new InventoryVector(InventoryVector.WTX, transaction.witnessId());
            sim.command(scriptedHosts.get(canary), ScriptedPeer.send(new Message.GetData(List.of(wanted))));
            sim.runFor(Duration.ofMillis(100));
            sim.crash(scriptedHosts.get(canary));
            run(pauseSeconds);
        }
        assertThat(events(BitcoinEvent.Rejected.class)).hasSize(3);
        return source.isOpen;
    }

    /** Consensus allows such a transaction, so a peer that relays the block must not be penalized. */
    @Test
    void aBlockMayHaveATransactionOf64Bytes() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        byte[] bytes = Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000)
                .bytes();
        byte[] shorter = java.util.Arrays.copyOf(bytes, 64); // drops the last two bytes of the script
        shorter[55] = 4;
        java.util.Arrays.fill(shorter, 60, 64, (byte) 0);
        Block block = Fixtures.block(blocks.getLast().header(), 2, 0, List.of(Transaction.of(shorter)));
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        send(scriptedPeer, new Message.BlockData(block));
        assertThat(status(node).height()).isEqualTo(2);
        assertThat(scriptedPeer.isOpen).isTrue();
    }

    /** Otherwise an attacker could pin a hundred orphans of four megabytes each. */
    @Test
    void aHugeTransactionIsNotKeptAsAnOrphan() {
        Host node = node();
        mine(node, Fixtures.chain(GENESIS, 0, 0, 1));
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        send(scriptedPeer, new Message.TransactionData(Fixtures.spend(Fixtures.coinbase(7, 7), 0, 8_000, 1_000_000)));
        assertThat(scriptedPeer.received(Message.GetData.class)).isEmpty();
        assertThat(events(BitcoinEvent.Rejected.class)).hasSize(1);
        assertThat(scriptedPeer.isOpen).isTrue();
    }

    /** Old blocks are public, so they cost an attacker nothing to send. */
    @Test
    void oldBlocksDoNotPushOutTheNewest() {
        Host full = node();
        sim.add(start -> new BitcoinMachine(
                BitcoinSettings.of(Network.REGTEST, start.address())
                        .peers(List.of(address(0)))
                        .blocks(10, 1_000_000),
                start.random()));
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 100);
        mine(full, blocks);
        run(5);
        ScriptedPeer scriptedPeer = scriptedPeer(1);
        for (Block mined : blocks.subList(0, 10)) send(scriptedPeer, new Message.BlockData(mined));
        send(
                scriptedPeer,
                new Message.GetData(List.of(new InventoryVector(
                        InventoryVector.BLOCK, blocks.getLast().header().hash()))));
        assertThat(scriptedPeer.received(Message.BlockData.class)).hasSize(1);
    }

    /** Hash flooding: a single message once kept the node busy for many seconds. */
    @Test
    void chosenHashesDoNotMakeATransactionSlow() {
        Transaction transaction = Fixtures.colliding(24_000);
        assertThat(transaction.inputs().stream().map(Object::hashCode).distinct())
                .hasSize(1);
        Duration before = cpuTime();
        assertThat(transaction.validate()).isNull();
        assertThat(cpuTime().minus(before)).isLessThan(Duration.ofSeconds(5));
    }

    /** Returns this thread's CPU time, to which the load of the host does not add. */
    private static Duration cpuTime() {
        return Duration.ofNanos(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
    }

    /** Mempool entries reference their source, which must not retain its buffers after a disconnect. */
    @Test
    void aDisconnectedPeerReleasesItsBuffers() {
        BitcoinContext context =
                new BitcoinContext(BitcoinSettings.of(Network.REGTEST, address(0)), new java.util.Random(1));
        context.peers.onAccepted(1, address(1));
        Peer peer = context.peers.find(1);
        Hash hash = new Hash(1, 2, 3, 4);
        peer.knownInventory.add(hash);
        byte[] message = ScriptedPeer.send(new Message.Ping(1)).bytes();
        assertThat(peer.envelope.next(java.nio.ByteBuffer.wrap(message, 0, 30))).isNull();
        context.peers.onClosed(1, "it is gone");
        assertThat(peer.envelope.hasPartialMessage()).isFalse();
        assertThat(peer.knownInventory.contains(hash)).isFalse();
    }

    /** Such a transaction can never be mined, and peers penalize a node that relays it. */
    @Test
    void aTransactionCannotSpendWhatItReplaces() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction coinbase = blocks.getFirst().transactions().getFirst();
        Transaction first = Fixtures.spend(coinbase, 0, 1, 1_000);
        Transaction child = Fixtures.spend(first, 0, 1, 1_000);
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        send(scriptedPeer, new Message.TransactionData(first));
        send(scriptedPeer, new Message.TransactionData(child));
        send(scriptedPeer, new Message.TransactionData(Fixtures.join(coinbase, child, 1_000_000)));
        assertThat(status(node).mempoolSize()).isEqualTo(2);
        assertThat(events(BitcoinEvent.Replaced.class)).isEmpty();
    }

    @Test
    void aCancelledConnectionAttemptStaysClosed() {
        node();
        Host node = node();
        run(1);
        sim.command(node, new BitcoinCommand.Connect(address(0)));
        sim.command(node, new BitcoinCommand.Disconnect(address(0)));
        run(5);
        assertThat(status(node).peers()).isEmpty();
    }

    /** An attacker can flush the bounded announcement history. */
    @Test
    void anInvFloodDoesNotHideACanaryDisconnect() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction bad = Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        ScriptedPeer source = scriptedPeer(0);
        ScriptedPeer canary = scriptedPeer(0);
        send(source, new Message.TransactionData(bad));
        sim.runUntil(() -> offered(canary, bad), Duration.ofSeconds(19));
        sim.command(
                scriptedHosts.get(canary),
                ScriptedPeer.send(
                        new Message.GetData(List.of(new InventoryVector(InventoryVector.WTX, bad.witnessId())))));
        sim.runFor(Duration.ofMillis(100));
        List<InventoryVector> invented = IntStream.range(0, 6_000)
                .mapToObj(i -> new InventoryVector(InventoryVector.BLOCK, new Hash(i, i, 0, 9)))
                .toList();
        sim.command(scriptedHosts.get(source), ScriptedPeer.send(new Message.Inv(invented)));
        sim.runFor(Duration.ofMillis(100));
        sim.crash(scriptedHosts.get(canary));
        run(1);
        assertThat(events(BitcoinEvent.Rejected.class)).hasSize(1);
    }

    /** Headers are free on regtest. */
    @Test
    @Tag("slow")
    void survivesABranchPrunedWhileItArrives() {
        Host node = node();
        mine(node, Fixtures.chain(GENESIS, 0, 0, 200));
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        for (int branch = 1; branch <= 340; branch++) {
            List<Header> headers = Fixtures.chain(GENESIS, 0, branch, 60).stream()
                    .map(Block::header)
                    .toList();
            sim.command(scriptedHosts.get(scriptedPeer), ScriptedPeer.send(new Message.Headers(headers)));
        }
        run(2);
        assertThat(status(node).height()).isEqualTo(200);
    }

    @Test
    @Tag("slow")
    void headerSyncResumesAfterTheSyncPeerCrashes() {
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 4_100);
        List<Host> full = List.of(node(), node());
        for (Host host : full) mine(host, blocks);
        Host late = node(0, 1);
        List<Long> requested = new ArrayList<>(); // by stream
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (host == late
                        && effect instanceof Effect.WriteStream(long stream, var bytes)
                        && new String(bytes.array(), 4, 9, java.nio.charset.StandardCharsets.US_ASCII)
                                .equals("getheader")) requested.add(stream);
            }
        });
        sim.runUntil(() -> requested.size() == 3, Duration.ofSeconds(5)); // each peer once, and the faster one again
        sim.crash(full.get((int) (requested.getLast() - 1)));
        run(90);
        assertThat(status(late).height()).isEqualTo(4_100);
    }

    /** The oldest wanted block never arrives, and the next header moves the window past it. */
    @Test
    void aPrunedNodeDoesNotStallOnAMissingOldBlock() {
        Chain chain = new Chain(BitcoinSettings.of(Network.REGTEST, address(0)).blocks(10, 1_000_000));
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 21);
        long now = blocks.getLast().header().time();
        for (Block mined : blocks.subList(0, 20)) chain.add(mined.header(), now);
        for (Block mined : blocks.subList(11, 20))
            assertThat(chain.store(chain.find(mined.header().hash()), mined)).isNull();
        Header last = blocks.getLast().header();
        assertThat(chain.store(chain.add(last, now).entry(), blocks.getLast())).isNotNull();
        assertThat(chain.tip().header).isEqualTo(last);
    }

    @Test
    void backsOffFromAPeerThatDisconnectsAfterEachHandshake() {
        Host other = node();
        node(0);
        for (int i = 0; i < 600; i++) {
            sim.runFor(Duration.ofMillis(100));
            for (BitcoinPeer remote : status(other).peers())
                sim.command(other, new BitcoinCommand.Disconnect(remote.address()));
        }
        assertThat(events(BitcoinEvent.PeerConnected.class)).hasSizeBetween(6, 20); // both ends report
    }

    /** An attacker may have sent a thousand of them. */
    @Test
    void deadAddressesAreTriedSlowly() {
        BitcoinContext context = new BitcoinContext(
                BitcoinSettings.of(Network.REGTEST, address(0)).connections(3, 10), new java.util.Random(1));
        context.setClock(1_000_000_000_000L);
        context.addressManager.add(dev.grapevine.bitcoin.PeerAddress.of(1_000_000_000, 9, address(5)), address(1));
        context.peers.dial();
        context.peers.onClosed(1, "connection refused");
        assertThat(context.timers.deadlineNanos(new Timer.Dial())).isGreaterThanOrEqualTo(BitcoinContext.SECOND / 2);
    }

    /** Headers are cheap on some networks, and their blocks may never arrive. */
    @Test
    void headersOfWithheldBlocksDoNotSilenceTheNodeForLong() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 5);
        mine(node, blocks);
        ScriptedPeer attacker = scriptedPeer(0);
        send(
                attacker,
                new Message.Headers(Fixtures.chain(blocks.getLast().header(), 5, 9, 20).stream()
                        .map(Block::header)
                        .toList()));
        ScriptedPeer honest = scriptedPeer(0);
        assertThat(honest.received(Message.FeeFilter.class))
                .containsExactly(new Message.FeeFilter(Transaction.MAX_MONEY));
        run(90);
        assertThat(attacker.isOpen).isFalse();
        assertThat(honest.received(Message.FeeFilter.class).getLast()).isEqualTo(new Message.FeeFilter(100));
        send(
                honest,
                new Message.TransactionData(
                        Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000)));
        assertThat(status(node).mempoolSize()).isEqualTo(1);
    }

    /** Otherwise the response to the first request would look like an invalid response to the second. */
    @Test
    void aRepeatedCompactBlockCausesOneRequest() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction unknown = Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        Block block = Fixtures.block(blocks.getLast().header(), 2, 0, List.of(unknown));
        ScriptedPeer scriptedPeer = scriptedPeer(0);
        Message.PrefilledTransaction coinbase =
                new Message.PrefilledTransaction(0, block.transactions().getFirst());
        send(scriptedPeer, new Message.CompactBlock(block.header(), 5, List.of(1L), List.of(coinbase)));
        send(scriptedPeer, new Message.CompactBlock(block.header(), 6, List.of(1L, 2L), List.of()));
        assertThat(scriptedPeer.received(Message.GetBlockTransactions.class)).hasSize(1);
        send(scriptedPeer, new Message.BlockTransactions(block.header().hash(), List.of(unknown)));
        assertThat(status(node).height()).isEqualTo(2);
        assertThat(scriptedPeer.isOpen).isTrue();
    }

    @Test
    void twoCompactBlocksInARowThatLackTransactionsBothArrive() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 2);
        mine(node, blocks);
        Transaction one = Fixtures.spend(blocks.get(0).transactions().getFirst(), 0, 1, 1_000);
        Transaction other = Fixtures.spend(blocks.get(1).transactions().getFirst(), 0, 1, 1_000);
        Block first = Fixtures.block(blocks.getLast().header(), 3, 0, List.of(one));
        Block second = Fixtures.block(first.header(), 4, 0, List.of(other));
        ScriptedPeer peer = scriptedPeer(0);
        for (Block block : List.of(first, second)) {
            var coinbase =
                    new Message.PrefilledTransaction(0, block.transactions().getFirst());
            send(peer, new Message.CompactBlock(block.header(), 5, List.of(1L), List.of(coinbase)));
        }
        // The peer responds to everything that it is asked.
        send(peer, new Message.BlockTransactions(first.header().hash(), List.of(one)));
        send(peer, new Message.BlockTransactions(second.header().hash(), List.of(other)));
        for (Message.GetData request : peer.received(Message.GetData.class))
            if (request.items().getFirst().hash().equals(first.header().hash()))
                send(peer, new Message.BlockData(first));
        run(20);
        assertThat(status(node).height()).isEqualTo(4);
        assertThat(peer.isOpen).isTrue();
    }

    @Test
    void aNewNodeOfALargeNetworkDoesNotClaimToHaveAllBlocks() {
        BitcoinContext context =
                new BitcoinContext(BitcoinSettings.of(Network.MAIN, address(0)), new java.util.Random(1));
        assertThat(context.handshake.services()).isEqualTo(Peer.WITNESS);
    }

    /** An old client syncs with getblocks, 500 blocks at a time, and needs the continuation inv. */
    @Test
    void getblocksIsServedInBatchesWithAContinuation() {
        Host node = node();
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 600);
        mine(node, blocks);
        ScriptedPeer old = scriptedPeer(0);
        send(old, new Message.GetBlocks(List.of(GENESIS.hash()), Hash.ZERO));
        List<InventoryVector> first = old.received(Message.Inv.class).getLast().items();
        assertThat(first).hasSize(500);
        send(old, new Message.GetData(first));
        assertThat(old.received(Message.BlockData.class)).hasSize(500);
        assertThat(old.received(Message.Inv.class).getLast().items())
                .containsExactly(new InventoryVector(
                        InventoryVector.BLOCK, blocks.getLast().header().hash()));
        send(old, new Message.GetBlocks(List.of(first.getLast().hash()), Hash.ZERO));
        assertThat(old.received(Message.Inv.class).getLast().items()).hasSize(100);
    }

    @Test
    void nodesFindEachOtherByTheirAddresses() {
        node();
        for (int i = 1; i < 12; i++)
            sim.add(
                    Address.ipv4((10 + i) << 24 | 1, 7946), // each in its own network group
                    start -> new BitcoinMachine(
                            BitcoinSettings.of(Network.REGTEST, start.address())
                                    .peers(List.of(address(0)))
                                    .connections(3, 100),
                            start.random()),
                    Duration.ofSeconds(20L * i));
        run(600);
        assertThat(sim.hosts()).allMatch(host -> status(host).peers().size() >= 3);
    }
}
