package dev.grapevine.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Header;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Made;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.sim.Cut;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Reply;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Whole nodes on a virtual network. */
class MachineTest {
    private static final Header GENESIS = Network.REGTEST.genesis();

    private final Simulation sim = Simulation.of(1);
    private final List<BitcoinEvent> events = new ArrayList<>();
    private final Map<Talker, Host> talkers = new HashMap<>();

    MachineTest() {
        sim.observe(new Observer() {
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
                    .peers(IntStream.of(peers).mapToObj(MachineTest::address).toList());
            return new BitcoinMachine(validator == null ? settings : settings.validator(validator), start.random());
        });
    }

    private Talker talker(int to) {
        Talker talker = new Talker(address(to));
        talkers.put(talker, sim.add(start -> talker));
        run(1);
        return talker;
    }

    private void say(Talker talker, Message message) {
        sim.command(talkers.get(talker), Talker.say(message));
        run(1);
    }

    private void run(int seconds) {
        sim.runFor(Duration.ofSeconds(seconds));
    }

    private <T> T ask(Host host, BitcoinCommand command, Class<T> type) {
        Reply reply = sim.command(host, command);
        sim.runFor(Duration.ofMillis(1));
        return type.cast(reply.result());
    }

    private BitcoinStatus status(Host host) {
        return ask(host, new BitcoinCommand.Status(), BitcoinStatus.class);
    }

    private void mine(Host host, List<Block> blocks) {
        for (Block each : blocks) sim.command(host, new BitcoinCommand.SendBlock(each));
        run(1);
    }

    private <T> List<T> events(Class<T> type) {
        return events.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Test
    void blocksTravelAlongALineAndANewNodeCatchesUp() {
        List<Host> line = List.of(node(), node(0), node(1));
        run(1);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1_200);
        mine(line.get(0), blocks);
        run(5);
        assertThat(line).allMatch(each -> status(each).height() == 1_200);
        Host late = node(2);
        run(3);
        assertThat(status(late).tip()).isEqualTo(blocks.getLast().header().hash());
        mine(line.get(0), Made.chain(blocks.getLast().header(), 1_200, 0, 1));
        assertThat(status(late).height()).isEqualTo(1_201);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
        Spread spread =
                ask(line.get(1), new BitcoinCommand.Newest(1), List.class).get(0) instanceof Spread found
                        ? found
                        : null;
        assertThat(spread).isNotNull();
        assertThat(spread.isBlock()).isTrue();
        assertThat(spread.delivered().peer()).isEqualTo(address(0));
        assertThat(spread.passed()).hasSize(1);
    }

    /** As on a large network, where a relay has no use for the past. */
    @Test
    void aNodeMayKeepOnlyTheNewestBlocks() {
        Host whole = node();
        Host small = sim.add(start -> new BitcoinMachine(
                BitcoinSettings.of(Network.REGTEST, start.address())
                        .peers(List.of(address(0)))
                        .blocks(10, 1_000_000),
                start.random()));
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 3_000);
        mine(whole, blocks);
        run(5);
        assertThat(status(small).height()).isEqualTo(3_000);
        assertThat(status(small).blockBytes())
                .isEqualTo(blocks.subList(2_990, 3_000).stream()
                        .mapToLong(each -> each.bytes(true).length)
                        .sum());
        Talker talker = talker(1);
        assertThat(talker.heard(Message.Version.class))
                .singleElement()
                .matches(each -> each.services() == Peer.WITNESS);
    }

    @Test
    void aPaymentReachesEverybodyOnceAndChildrenWaitForTheirParents() {
        node();
        for (int i = 1; i < 20; i++) node(i - 1, i / 2, i / 3);
        List<Host> all = sim.hosts();
        run(2);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 101);
        mine(all.getFirst(), blocks);
        run(5);
        int[] delivered = new int[1];
        sim.observe(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.WriteStream(long stream, var bytes)
                        && new String(bytes.array(), 4, 4, java.nio.charset.StandardCharsets.US_ASCII).equals("tx\0\0"))
                    delivered[0]++;
            }
        });
        Transaction parent = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 2, 1_000);
        Transaction child = Made.spend(parent, 1, 1, 1_000);
        assertThat(sim.command(all.get(3), new BitcoinCommand.Send(child))).satisfies(reply -> {
            run(1);
            assertThat(reply.refusal()).contains("unknown");
        });
        sim.command(all.get(3), new BitcoinCommand.Send(parent));
        sim.command(all.get(3), new BitcoinCommand.Send(child));
        run(120);
        assertThat(all).allMatch(each -> status(each).waiting() == 2);
        assertThat(delivered[0]).isEqualTo(2 * 19); // to each of the others once
        Block with = Made.block(blocks.getLast().header(), 102, 0, List.of(parent, child));
        mine(all.get(19), List.of(with));
        run(5);
        assertThat(all)
                .allMatch(each -> status(each).waiting() == 0 && status(each).height() == 102);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
    }

    @Test
    void afterAPartitionTheLongerChainWinsAndPaymentsReturnToThePool() {
        List<Host> nodes = List.of(node(), node(0), node(1), node(2));
        run(1);
        List<Block> common = Made.chain(GENESIS, 0, 0, 101);
        mine(nodes.getFirst(), common);
        run(2);
        Header fork = common.getLast().header();
        Cut cut = Cut.parts(4, 2);
        sim.network().cut(cut);
        Transaction payment = Made.spend(common.getFirst().transactions().getFirst(), 0, 1, 1_000);
        mine(nodes.get(0), List.of(Made.block(fork, 102, 1, List.of(payment))));
        List<Block> longer = Made.chain(fork, 101, 2, 3);
        mine(nodes.get(3), longer);
        run(30);
        sim.network().heal(cut);
        run(60);
        assertThat(nodes)
                .allMatch(each ->
                        status(each).tip().equals(longer.getLast().header().hash()));
        assertThat(status(nodes.get(0)).waiting()).isEqualTo(1);
        assertThat(events(BitcoinEvent.TipChanged.class))
                .anyMatch(each -> each.removed().size() == 1 && each.added() > 1);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
    }

    @Test
    void aChangedBlockCostsItsSenderTheLinkAndTheTrueOneIsStillTaken() {
        Host node = node();
        Talker liar = talker(0);
        Block block = Made.block(GENESIS, 1, 0, List.of());
        Transaction some = Made.spend(block.transactions().getFirst(), 0, 1, 1_000);
        Block three = Made.block(GENESIS, 1, 0, List.of(some, Made.spend(some, 0, 1, 1_000)));
        List<Transaction> doubled = new ArrayList<>(three.transactions());
        doubled.add(doubled.getLast());
        say(liar, new Message.BlockData(new Block(three.header(), doubled)));
        assertThat(liar.isOpen).isFalse();
        assertThat(events(BitcoinEvent.Misbehaved.class))
                .singleElement()
                .matches(each -> each.evidence().contains("repeated"));
        mine(node, List.of(three));
        assertThat(status(node).height()).isEqualTo(1);
    }

    @Test
    void badBytesAreCountedAndFloodsAreBounded() {
        Host node = node();
        Talker talker = talker(0);
        byte[] broken = Talker.say(new Message.Ping(5)).bytes().clone();
        broken[20]++;
        Host host = sim.hosts().get(1);
        sim.command(host, new Talker.Say(broken));
        say(talker, new Message.Raw("unheardof", new byte[100_000]));
        List<Item> items = IntStream.range(0, 50_000)
                .mapToObj(i -> new Item(Item.WTX, new Hash(i, i, 0, 9)))
                .toList();
        for (int i = 0; i < 3; i++) say(talker, new Message.Inv(items));
        run(3);
        assertThat(talker.isOpen).isTrue();
        assertThat(talker.heard(Message.GetData.class).stream()
                        .mapToInt(each -> each.items().size())
                        .sum())
                .isEqualTo(5_000);
        BitcoinPeer peer = status(node).peers().getFirst();
        assertThat(peer.ignored()).isEqualTo(1);
        assertThat(peer.offence()).contains("checksum");
        say(talker, new Message.GetData(items));
        assertThat(talker.heard(Message.NotFound.class).getFirst().items()).hasSize(50_000);
        say(talker, new Message.Ping(77));
        assertThat(talker.heard(Message.Pong.class)).contains(new Message.Pong(77));
        Block header = Made.block(GENESIS, 1, 0, List.of());
        Header bad = header.header();
        int nonce = 0;
        while (bad.hasProofOfWork()) bad = Header.of(1, bad.previous(), bad.root(), bad.time(), bad.bits(), nonce++);
        say(talker, new Message.Headers(List.of(bad)));
        assertThat(talker.isOpen).isFalse();
    }

    @Test
    void aTransactionIsRequestedFromOneAnnouncerAndThenFromTheNext() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction payment = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        Talker silent = talker(0);
        say(silent, new Message.Inv(List.of(new Item(Item.TX, payment.id()))));
        Talker helpful = talker(0);
        say(helpful, new Message.Inv(List.of(new Item(Item.TX, payment.id()))));
        run(30);
        List<Item> wanted = List.of(new Item(Item.TX | Item.WITNESS, payment.id()));
        assertThat(silent.heard(Message.GetData.class)).containsExactly(new Message.GetData(wanted));
        assertThat(helpful.heard(Message.GetData.class)).isEmpty();
        run(60);
        assertThat(helpful.heard(Message.GetData.class)).containsExactly(new Message.GetData(wanted));
        say(helpful, new Message.TransactionData(payment));
        assertThat(status(node).waiting()).isEqualTo(1);
        assertThat(events(BitcoinEvent.Unanswered.class)).hasSize(1);
        assertThat(Set.copyOf(status(node).peers().stream()
                        .map(BitcoinPeer::unanswered)
                        .toList()))
                .contains(1L, 0L);
    }

    @Test
    void aCompactBlockIsRebuiltFromThePoolAndOneQuestion() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 101);
        mine(node, blocks);
        Transaction known = Made.spend(blocks.get(0).transactions().getFirst(), 0, 1, 1_000);
        Transaction unknown = Made.spend(blocks.get(1).transactions().getFirst(), 0, 1, 1_000);
        sim.command(node, new BitcoinCommand.Send(known));
        Talker talker = talker(0);
        Block block = Made.block(blocks.getLast().header(), 102, 0, List.of(known, unknown));
        Message.CompactBlock bare = new Message.CompactBlock(block.header(), 5, List.of(), List.of());
        dev.grapevine.bitcoin.wire.ShortIds names = dev.grapevine.bitcoin.wire.ShortIds.of(bare);
        say(
                talker,
                new Message.CompactBlock(
                        block.header(),
                        5,
                        List.of(names.id(known), names.id(unknown)),
                        List.of(new Message.Given(0, block.transactions().getFirst()))));
        assertThat(talker.heard(Message.GetBlockTransactions.class))
                .containsExactly(new Message.GetBlockTransactions(block.header().hash(), List.of(2)));
        say(talker, new Message.BlockTransactions(block.header().hash(), List.of(unknown)));
        assertThat(status(node).height()).isEqualTo(102);
        assertThat(status(node).waiting()).isZero();
    }

    /** Whoever shows a header and keeps the block back delays nobody. */
    @Test
    void aWithheldBlockAndAForkWithoutAChanceAreOvercome() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 200);
        mine(node, blocks);
        Talker liar = talker(0);
        List<Header> fork =
                Made.chain(GENESIS, 0, 9, 50).stream().map(Block::header).toList();
        say(liar, new Message.Headers(fork));
        assertThat(status(node).headers()).isEqualTo(200);
        say(liar, new Message.GetHeaders(List.of(fork.getLast().hash()), Hash.ZERO));
        assertThat(liar.heard(Message.Headers.class).getLast().headers()).hasSize(200); // the fork is unknown here
        Header last = blocks.getLast().header();
        List<Header> withheld =
                Made.chain(last, 200, 5, 2).stream().map(Block::header).toList();
        say(liar, new Message.Headers(withheld));
        assertThat(liar.heard(Message.GetData.class)).isNotEmpty();
        assertThat(status(node).headers()).isEqualTo(202);
        Host honest = node(0);
        mine(honest, List.of());
        run(5);
        List<Block> rest = Made.chain(last, 200, 6, 1);
        mine(honest, rest);
        assertThat(status(node).tip()).isEqualTo(rest.getLast().header().hash());
        run(10);
        assertThat(liar.isOpen).isFalse();
        assertThat(events(BitcoinEvent.Unanswered.class))
                .hasSize(2)
                .allMatch(each -> each.peer().equals(address(1)));
    }

    /** Without a validator a false signature may cost one link, and never all. */
    @Test
    void whatTheFirstReaderRefusesIsOfferedToNobodyElse() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 2);
        mine(node, blocks);
        Transaction good = Made.spend(blocks.get(0).transactions().getFirst(), 0, 1, 1_000);
        Transaction bad = Made.spend(blocks.get(1).transactions().getFirst(), 0, 1, 1_000);
        Talker source = talker(0);
        List<Talker> readers = List.of(talker(0), talker(0), talker(0));
        sim.command(sim.hosts().get(1), Talker.say(new Message.TransactionData(bad)));
        sim.runUntil(() -> readers.stream().anyMatch(each -> offered(each, bad)), Duration.ofSeconds(20));
        List<Talker> first = readers.stream().filter(each -> offered(each, bad)).toList();
        assertThat(first).hasSize(1);
        Host reader = sim.hosts().get(2 + readers.indexOf(first.getFirst()));
        sim.command(reader, Talker.say(new Message.GetData(List.of(new Item(Item.WTX, bad.witnessId())))));
        sim.runFor(Duration.ofMillis(100));
        sim.crash(reader);
        run(60);
        assertThat(readers.stream().filter(each -> offered(each, bad))).hasSize(1);
        assertThat(events(BitcoinEvent.Refused.class))
                .singleElement()
                .matches(each -> each.reason().contains("closed the link"));
        assertThat(source.isOpen).isTrue(); // one reader proves nothing

        sim.command(sim.hosts().get(1), Talker.say(new Message.TransactionData(good)));
        run(60);
        assertThat(readers.stream().filter(each -> offered(each, good)))
                .hasSize(2); // it is in order, and the third is gone
    }

    private static boolean offered(Talker talker, Transaction transaction) {
        return talker.heard(Message.Inv.class).stream()
                .flatMap(each -> each.items().stream())
                .anyMatch(each -> each.hash().equals(transaction.witnessId()));
    }

    /** Everybody can change a witness. If each form took a place in the pool, removing one would not free it. */
    @Test
    void anotherFormOfAPaymentDoesNotEnterThePool() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction payment = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        Talker talker = talker(0);
        for (int form = 0; form < 3; form++) say(talker, new Message.TransactionData(Made.witnessed(payment, form)));
        assertThat(events(BitcoinEvent.Accepted.class)).hasSize(1);
        assertThat(events(BitcoinEvent.Misbehaved.class)).isEmpty();
    }

    /** Else whoever sends a false signature could have it offered to all, and all would ban this node. */
    @Test
    void theSourceOfAPaymentDoesNotVouchForIt() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction bad = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        Talker source = talker(0);
        List<Talker> readers = List.of(talker(0), talker(0), talker(0));
        say(source, new Message.TransactionData(bad));
        say(source, new Message.Inv(List.of(new Item(Item.WTX, bad.witnessId()))));
        say(talker(0), new Message.Inv(List.of(new Item(Item.WTX, bad.witnessId())))); // a friend of the source
        run(14);
        assertThat(readers.stream().filter(each -> offered(each, bad))).hasSizeLessThan(2);
    }

    @Test
    void theHistoryOfAnnouncementsStaysBounded() {
        Context context = new Context(BitcoinSettings.of(Network.REGTEST, address(0)), new java.util.Random(1));
        Peer peer = new Peer(1, address(1), Peer.Origin.INBOUND, context);
        Transaction money = Made.coinbase(1, 0);
        for (int i = 0; i < 12_000; i++) {
            Transaction payment = Made.witnessed(Made.spend(money, 0, 1, i), 0);
            context.spreads.heard(payment.witnessId(), false, peer, Spread.Form.INV);
            context.spreads.delivered(payment, peer);
        }
        assertThat(context.spreads.newest(Integer.MAX_VALUE)).hasSizeLessThanOrEqualTo(5_000);
    }

    /** Peers come and go, and one may leave just after it received something from us. */
    @Test
    void refusalsOfDifferentHoursSayNothingAboutTheSource() {
        assertThat(isOpenAfterThreeRefusals(3_600)).isTrue();
    }

    @Test
    void threeRefusalsInARowAreTheFaultOfTheSource() {
        assertThat(isOpenAfterThreeRefusals(1)).isFalse();
    }

    private boolean isOpenAfterThreeRefusals(int pauseSeconds) {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 3);
        mine(node, blocks);
        Talker source = talker(0);
        for (Block each : blocks) {
            Transaction payment = Made.spend(each.transactions().getFirst(), 0, 1, 1_000);
            Talker reader = talker(0);
            say(source, new Message.TransactionData(payment));
            sim.runUntil(() -> offered(reader, payment), Duration.ofSeconds(19));
            Item wanted = new Item(Item.WTX, payment.witnessId());
            sim.command(talkers.get(reader), Talker.say(new Message.GetData(List.of(wanted))));
            sim.runFor(Duration.ofMillis(100));
            sim.crash(talkers.get(reader));
            run(pauseSeconds);
        }
        assertThat(events(BitcoinEvent.Refused.class)).hasSize(3);
        return source.isOpen;
    }

    /** The rules allow it, and a miner may include one; nobody is to blame for passing on such a block. */
    @Test
    void aBlockMayHaveATransactionOf64Bytes() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        byte[] bytes = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000)
                .bytes();
        byte[] shorter = java.util.Arrays.copyOf(bytes, 64); // without the last two bytes of the script
        shorter[55] = 4;
        java.util.Arrays.fill(shorter, 60, 64, (byte) 0);
        Block block = Made.block(blocks.getLast().header(), 2, 0, List.of(Transaction.of(shorter)));
        Talker talker = talker(0);
        say(talker, new Message.BlockData(block));
        assertThat(status(node).height()).isEqualTo(2);
        assertThat(talker.isOpen).isTrue();
    }

    /** A hundred orphans of four megabytes each would be a lot of memory for a stranger. */
    @Test
    void aHugeTransactionDoesNotWaitForItsParents() {
        Host node = node();
        mine(node, Made.chain(GENESIS, 0, 0, 1));
        Talker talker = talker(0);
        say(talker, new Message.TransactionData(Made.spend(Made.coinbase(7, 7), 0, 8_000, 1_000_000)));
        assertThat(talker.heard(Message.GetData.class)).isEmpty();
        assertThat(events(BitcoinEvent.Refused.class)).hasSize(1);
        assertThat(talker.isOpen).isTrue();
    }

    /** They cost a stranger nothing, since everybody has them. */
    @Test
    void oldBlocksDoNotPushOutTheNewest() {
        Host whole = node();
        sim.add(start -> new BitcoinMachine(
                BitcoinSettings.of(Network.REGTEST, start.address())
                        .peers(List.of(address(0)))
                        .blocks(10, 1_000_000),
                start.random()));
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 100);
        mine(whole, blocks);
        run(5);
        Talker talker = talker(1);
        for (Block each : blocks.subList(0, 10)) say(talker, new Message.BlockData(each));
        say(
                talker,
                new Message.GetData(
                        List.of(new Item(Item.BLOCK, blocks.getLast().header().hash()))));
        assertThat(talker.heard(Message.BlockData.class)).hasSize(1);
    }

    /** One message of a stranger kept the node busy for many seconds. */
    @Test
    void chosenHashesDoNotMakeATransactionSlow() {
        Transaction payment = Made.colliding(24_000);
        assertThat(payment.inputs().stream().map(Object::hashCode).distinct()).hasSize(1);
        org.junit.jupiter.api.Assertions.assertTimeoutPreemptively(
                Duration.ofSeconds(5), () -> assertThat(payment.fault()).isNull());
    }

    /** A payment remembers its source. The source must not leave megabytes behind each time it hangs up. */
    @Test
    void aPeerThatIsGoneTakesNoMemory() {
        Context context = new Context(BitcoinSettings.of(Network.REGTEST, address(0)), new java.util.Random(1));
        context.peers.onAccepted(1, address(1));
        Peer peer = context.peers.find(1);
        Hash hash = new Hash(1, 2, 3, 4);
        peer.known.add(hash);
        byte[] message = Talker.say(new Message.Ping(1)).bytes();
        assertThat(peer.envelope.next(java.nio.ByteBuffer.wrap(message, 0, 30))).isNull();
        context.peers.onClosed(1, "it is gone");
        assertThat(peer.envelope.isInside()).isFalse();
        assertThat(peer.known.contains(hash)).isFalse();
    }

    /** Peers punish whoever relays such a transaction, and it could never be in a block. */
    @Test
    void aPaymentCannotSpendWhatItReplaces() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction money = blocks.getFirst().transactions().getFirst();
        Transaction first = Made.spend(money, 0, 1, 1_000);
        Transaction child = Made.spend(first, 0, 1, 1_000);
        Talker talker = talker(0);
        say(talker, new Message.TransactionData(first));
        say(talker, new Message.TransactionData(child));
        say(talker, new Message.TransactionData(Made.join(money, child, 1_000_000)));
        assertThat(status(node).waiting()).isEqualTo(2);
        assertThat(events(BitcoinEvent.Replaced.class)).isEmpty();
    }

    @Test
    void aLinkThatIsGivenUpWhileItOpensStaysClosed() {
        node();
        Host node = node();
        run(1);
        sim.command(node, new BitcoinCommand.Connect(address(0)));
        sim.command(node, new BitcoinCommand.Disconnect(address(0)));
        run(5);
        assertThat(status(node).peers()).isEmpty();
    }

    /** The history of announcements is short, and a stranger can fill it. */
    @Test
    void inventedNewsDoesNotHideThatAReaderLeft() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction bad = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        Talker source = talker(0);
        Talker reader = talker(0);
        say(source, new Message.TransactionData(bad));
        sim.runUntil(() -> offered(reader, bad), Duration.ofSeconds(19));
        sim.command(talkers.get(reader), Talker.say(new Message.GetData(List.of(new Item(Item.WTX, bad.witnessId())))));
        sim.runFor(Duration.ofMillis(100));
        List<Item> invented = IntStream.range(0, 6_000)
                .mapToObj(i -> new Item(Item.BLOCK, new Hash(i, i, 0, 9)))
                .toList();
        sim.command(talkers.get(source), Talker.say(new Message.Inv(invented)));
        sim.runFor(Duration.ofMillis(100));
        sim.crash(talkers.get(reader));
        run(1);
        assertThat(events(BitcoinEvent.Refused.class)).hasSize(1);
    }

    /** Headers cost nothing on a network for tests. */
    @Test
    void aBranchThatIsForgottenWhileItArrivesDoesNoHarm() {
        Host node = node();
        mine(node, Made.chain(GENESIS, 0, 0, 200));
        Talker talker = talker(0);
        for (int branch = 1; branch <= 340; branch++) {
            List<Header> headers = Made.chain(GENESIS, 0, branch, 60).stream()
                    .map(Block::header)
                    .toList();
            sim.command(talkers.get(talker), Talker.say(new Message.Headers(headers)));
        }
        run(2);
        assertThat(status(node).height()).isEqualTo(200);
    }

    @Test
    void headersGoOnWhenTheOneWhoSentThemIsGone() {
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 4_100);
        List<Host> whole = List.of(node(), node());
        for (Host each : whole) mine(each, blocks);
        Host late = node(0, 1);
        List<Long> asked = new ArrayList<>(); // by stream
        sim.observe(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (host == late
                        && effect instanceof Effect.WriteStream(long stream, var bytes)
                        && new String(bytes.array(), 4, 9, java.nio.charset.StandardCharsets.US_ASCII)
                                .equals("getheader")) asked.add(stream);
            }
        });
        sim.runUntil(() -> asked.size() == 3, Duration.ofSeconds(5)); // both once, and the faster one again
        sim.crash(whole.get((int) (asked.getLast() - 1)));
        run(90);
        assertThat(status(late).height()).isEqualTo(4_100);
    }

    /** The oldest block that was wanted is lost, and after the next header nobody wants it any more. */
    @Test
    void aNodeWithoutThePastDoesNotWaitForItForEver() {
        Chain chain = new Chain(BitcoinSettings.of(Network.REGTEST, address(0)).blocks(10, 1_000_000));
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 21);
        long now = blocks.getLast().header().time();
        for (Block each : blocks.subList(0, 20)) chain.add(each.header(), now);
        for (Block each : blocks.subList(11, 20))
            assertThat(chain.hold(chain.find(each.header().hash()), each)).isNull();
        Header last = blocks.getLast().header();
        assertThat(chain.hold(chain.add(last, now).entry(), blocks.getLast())).isNotNull();
        assertThat(chain.tip().header).isEqualTo(last);
    }

    @Test
    void aPeerThatHangsUpAfterEachHandshakeIsLeftInPeace() {
        Host other = node();
        node(0);
        for (int i = 0; i < 600; i++) {
            sim.runFor(Duration.ofMillis(100));
            for (BitcoinPeer each : status(other).peers())
                sim.command(other, new BitcoinCommand.Disconnect(each.address()));
        }
        assertThat(events(BitcoinEvent.PeerConnected.class)).hasSizeBetween(6, 20); // both ends report
    }

    /** Somebody may have named a thousand of them. */
    @Test
    void deadAddressesAreTriedSlowly() {
        Context context =
                new Context(BitcoinSettings.of(Network.REGTEST, address(0)).links(3, 10), new java.util.Random(1));
        context.setClock(1_000_000_000_000L);
        context.book.add(dev.grapevine.bitcoin.wire.PeerAddress.of(1_000_000_000, 9, address(5)), address(1));
        context.peers.dial();
        context.peers.onClosed(1, "nobody listens there");
        assertThat(context.timers.deadlineNanos(new Timer.Dial())).isGreaterThanOrEqualTo(Context.SECOND / 2);
    }

    /** Headers are cheap on some networks, and their blocks may never come. */
    @Test
    void headersOfWithheldBlocksDoNotSilenceTheNodeForLong() {
        Host node = node(Validator.TRUSTING);
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 5);
        mine(node, blocks);
        Talker liar = talker(0);
        say(
                liar,
                new Message.Headers(Made.chain(blocks.getLast().header(), 5, 9, 20).stream()
                        .map(Block::header)
                        .toList()));
        Talker honest = talker(0);
        assertThat(honest.heard(Message.FeeFilter.class)).containsExactly(new Message.FeeFilter(Transaction.MAX_MONEY));
        run(90);
        assertThat(liar.isOpen).isFalse();
        assertThat(honest.heard(Message.FeeFilter.class).getLast()).isEqualTo(new Message.FeeFilter(100));
        say(
                honest,
                new Message.TransactionData(
                        Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000)));
        assertThat(status(node).waiting()).isEqualTo(1);
    }

    /** Else the answer to the first question would be taken for a wrong one to the second. */
    @Test
    void aRepeatedCompactBlockCausesOneQuestion() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 1);
        mine(node, blocks);
        Transaction unknown = Made.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000);
        Block block = Made.block(blocks.getLast().header(), 2, 0, List.of(unknown));
        Talker talker = talker(0);
        Message.Given coinbase = new Message.Given(0, block.transactions().getFirst());
        say(talker, new Message.CompactBlock(block.header(), 5, List.of(1L), List.of(coinbase)));
        say(talker, new Message.CompactBlock(block.header(), 6, List.of(1L, 2L), List.of()));
        assertThat(talker.heard(Message.GetBlockTransactions.class)).hasSize(1);
        say(talker, new Message.BlockTransactions(block.header().hash(), List.of(unknown)));
        assertThat(status(node).height()).isEqualTo(2);
        assertThat(talker.isOpen).isTrue();
    }

    @Test
    void aNewNodeOfALargeNetworkDoesNotClaimToHaveAllBlocks() {
        Context context = new Context(BitcoinSettings.of(Network.MAIN, address(0)), new java.util.Random(1));
        assertThat(context.handshake.services()).isEqualTo(Peer.WITNESS);
    }

    /** An old program asks for blocks by getblocks, 500 at a time, and is told when to continue. */
    @Test
    void getblocksIsAnsweredInPartsWithAReminder() {
        Host node = node();
        List<Block> blocks = Made.chain(GENESIS, 0, 0, 600);
        mine(node, blocks);
        Talker old = talker(0);
        say(old, new Message.GetBlocks(List.of(GENESIS.hash()), Hash.ZERO));
        List<Item> first = old.heard(Message.Inv.class).getLast().items();
        assertThat(first).hasSize(500);
        say(old, new Message.GetData(first));
        assertThat(old.heard(Message.BlockData.class)).hasSize(500);
        assertThat(old.heard(Message.Inv.class).getLast().items())
                .containsExactly(new Item(Item.BLOCK, blocks.getLast().header().hash()));
        say(old, new Message.GetBlocks(List.of(first.getLast().hash()), Hash.ZERO));
        assertThat(old.heard(Message.Inv.class).getLast().items()).hasSize(100);
    }

    @Test
    void nodesFindEachOtherByTheirAddresses() {
        node();
        for (int i = 1; i < 12; i++)
            sim.add(
                    Address.ipv4((10 + i) << 24 | 1, 7946), // each in another part of the network
                    start -> new BitcoinMachine(
                            BitcoinSettings.of(Network.REGTEST, start.address())
                                    .peers(List.of(address(0)))
                                    .links(3, 100),
                            start.random()),
                    Duration.ofSeconds(20L * i));
        run(600);
        assertThat(sim.hosts()).allMatch(each -> status(each).peers().size() >= 3);
    }
}
