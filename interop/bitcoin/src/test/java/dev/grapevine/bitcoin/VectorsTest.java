package dev.grapevine.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests messages written by bcoin 1.0.2 and bitcoinj 0.17.1, or accepted by bcoin; see the vectors' README. */
class VectorsTest {
    private static final String TIP = "77daabbf960504574373d98c7d88b4558b1779e1b37178301c5d5acfed9fb43b";

    static byte[] bytes(String name) {
        try (InputStream in = VectorsTest.class.getResourceAsStream("/vectors/bitcoin/" + name + ".hex")) {
            return HexFormat.of()
                    .parseHex(new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.US_ASCII)
                            .strip());
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Message read(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        Message message = new Envelope(Network.REGTEST).next(in);
        assertThat(in.hasRemaining()).isFalse();
        return Objects.requireNonNull(message);
    }

    private static <T extends Message> T read(String name, Class<T> type) {
        return type.cast(read(bytes(name)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "addr-from-bcoin",
                "addr-to-bcoin",
                "addrv2-constructed",
                "block-badpow-to-bcoin",
                "block-full-from-bcoin",
                "blocktxn-from-bcoin",
                "blocktxn-to-bcoin",
                "cmpctblock-from-bcoin",
                "cmpctblock-to-bcoin",
                "feefilter-to-bcoin",
                "getaddr-from-bcoin",
                "getblocks-from-bcoin",
                "getblocks-to-bcoin",
                "getblocktxn-from-bcoin",
                "getblocktxn-to-bcoin",
                "getdata-cmpct-from-bcoin",
                "getdata-tx-from-bitcoinj",
                "getdata-tx-to-bcoin",
                "getheaders-from-bitcoinj",
                "getheaders-to-bcoin",
                "headers-announce-from-bcoin",
                "headers3-from-bcoin",
                "inv-block-announce-from-bcoin",
                "inv-blocks-from-bcoin",
                "inv-tx-from-bcoin",
                "mempool-from-bitcoinj",
                "notfound-from-bcoin",
                "ping-from-bcoin",
                "ping-from-bitcoinj",
                "pong-from-bcoin",
                "reject-block-from-bcoin",
                "reject-malformed-from-bcoin",
                "sendaddrv2-from-bitcoinj",
                "sendcmpct-from-bcoin",
                "sendcmpct-highbw-to-bcoin",
                "sendheaders-to-bcoin",
                "tx-legacy-from-bcoin",
                "tx-segwit-full-from-bcoin",
                "tx-segwit-stripped-from-bcoin",
                "tx-unsolicited-from-bitcoinj",
                "verack-from-bcoin",
                "version-from-bcoin",
                "version-from-bitcoinj",
                "version-outbound-from-bcoin",
                "version-to-bcoin"
            })
    void capturedMessagesRoundTrip(String name) {
        byte[] wire = bytes(name);
        byte[] again = Envelope.encode(Network.REGTEST, read(wire));
        if (name.startsWith("getheaders") || name.startsWith("getblocks-")) {
            System.arraycopy(wire, 20, again, 20, 8); // the sender's version, which is ignored, and the checksum
        }
        assertThat(HexFormat.of().formatHex(again)).isEqualTo(HexFormat.of().formatHex(wire));
    }

    @Test
    void decodesTheExpectedFieldValues() {
        Message.Version version = read("version-from-bitcoinj", Message.Version.class);
        assertThat(version.version()).isEqualTo(70_013);
        assertThat(version.nonce()).isZero();
        assertThat(version.agent()).isEqualTo("/bitcoinj:0.17.1/probe-bj:0.1/");
        assertThat(read("addr-from-bcoin", Message.Addresses.class).addresses())
                .extracting(PeerAddress::ip)
                .contains(Address.parse("127.0.0.1:9", 0), Address.parse("250.1.1.3:48444", 0));
        assertThat(read("headers3-from-bcoin", Message.Headers.class).headers())
                .allMatch(Header::hasProofOfWork)
                .extracting(element -> element.hash().toString())
                .startsWith("69b0f0fb51e44d9f0fbcd3065b9b61bd4748f0ac467ccfd2b348603fb6319e3f");
        Transaction witnessed =
                read("tx-segwit-full-from-bcoin", Message.TransactionData.class).transaction();
        Transaction stripped = read("tx-segwit-stripped-from-bcoin", Message.TransactionData.class)
                .transaction();
        assertThat(witnessed.id()).isEqualTo(stripped.id());
        assertThat(witnessed.stripped()).isEqualTo(stripped.bytes());
        assertThat(witnessed.witnessId())
                .hasToString("27612d14b4316156c378f74840fd6e4c7b0c146e892011610fa77326645839cf");
        Message.CompactBlock compact = read("cmpctblock-from-bcoin", Message.CompactBlock.class);
        assertThat(compact.header().hash()).hasToString(TIP);
        assertThat(compact.shortIds()).containsExactly(0x03613758aad6L, 0xfef3d407680fL);
        List<Transaction> all =
                read("block-full-from-bcoin", Message.BlockData.class).block().transactions();
        assertThat(all.stream()
                        .skip(1)
                        .map(element -> ShortIds.of(compact).id(element))
                        .toList())
                .isEqualTo(compact.shortIds());
        assertThat(read("getblocktxn-from-bcoin", Message.GetBlockTransactions.class)
                        .indexes())
                .containsExactly(3, 4);
    }

    @Test
    void aBlockIsComparedWithItsRootAndItsCommitment() {
        Block block = read("block-full-from-bcoin", Message.BlockData.class).block();
        assertThat(block.header().hash()).hasToString(TIP);
        assertThat(block.validate(Network.REGTEST, 1)).isNull();
        assertThat(block.bytes(false)).isEqualTo(Arrays.copyOfRange(bytes("block-stripped-from-bcoin"), 24, 24 + 586));
        List<Transaction> doubled = new ArrayList<>(block.transactions());
        doubled.add(doubled.getLast());
        assertThat(new Block(block.header(), doubled).validate(Network.REGTEST, 1))
                .matches(error -> !error.permanent()); // the same root
        Block stripped =
                read("block-stripped-from-bcoin", Message.BlockData.class).block();
        assertThat(stripped.validate(Network.REGTEST, 1)).matches(error -> !error.permanent());
        assertThat(read("block-badpow-to-bcoin", Message.BlockData.class)
                        .block()
                        .header()
                        .hasProofOfWork())
                .isFalse();
        Block genesis = Block.of(bytes("genesis-regtest.payload"));
        assertThat(genesis.header()).isEqualTo(Network.REGTEST.genesis());
        assertThat(genesis.validate(Network.REGTEST, 1)).isNull();
    }

    /** Nine blocks before segwit, its miner already included a commitment, but could not include a witness. */
    @Test
    void aWitnessCommitmentMeansNothingBeforeActivation() {
        Transaction coinbase = Transaction.of(bytes("coinbase-481815.payload"));
        Block early = new Block(Header.of(4, Hash.ZERO, coinbase.id(), 0, 0, 0), List.of(coinbase));
        assertThat(early.validate(Network.MAIN, 481_815)).isNull();
        assertThat(early.validate(Network.MAIN, 481_823)).isNull();
        assertThat(early.validate(Network.MAIN, 481_824)).isNotNull();
        assertThat(early.validate(Network.TESTNET3, 834_623)).isNull();
        assertThat(early.validate(Network.TESTNET3, 834_624)).isNotNull();
        Block withWitnesses =
                read("block-full-from-bcoin", Message.BlockData.class).block();
        assertThat(withWitnesses.validate(Network.MAIN, 481_823)).matches(error -> !error.permanent());
    }

    @ParameterizedTest
    @EnumSource(Network.class)
    void everyNetworkBeginsWithItsKnownBlock(Network network) {
        String start = switch (network) {
            case MAIN -> "000000000019d6689c085ae165831e93";
            case TESTNET3 -> "000000000933ea01ad0ee984209779ba";
            case TESTNET4 -> "00000000da84f2bafbbc53dee25a72ae";
            case SIGNET -> "00000008819873e925422c1ff0f99f7c";
            case REGTEST -> "0f9188f13cb7b2c71f2a335e3a4fc328";
        };
        assertThat(network.genesis().hash().toString()).startsWith(start);
        assertThat(network.genesis().hasProofOfWork()).isTrue();
        int bits = network.genesis().bits();
        assertThat(Header.bits(Header.target(bits))).isEqualTo(bits);
    }

    @Test
    void onlyFramingErrorsAreFatal() {
        byte[] sum = bytes("ping-from-bcoin");
        sum[20] ^= 1;
        assertThatThrownBy(() -> read(sum)).hasMessageContaining("checksum").matches(e -> !isFatal(e));
        byte[] magic = bytes("ping-from-bcoin");
        magic[0] ^= 1;
        assertThatThrownBy(() -> read(magic)).matches(VectorsTest::isFatal);
        byte[] length = bytes("ping-from-bcoin");
        System.arraycopy(new byte[] {1, 9, 61, 0}, 0, length, 16, 4); // 4,000,001
        assertThatThrownBy(() -> read(length)).matches(VectorsTest::isFatal);
        byte[] bare = Arrays.copyOfRange(bytes("tx-segwit-full-from-bcoin"), 24, 24 + 225);
        int witness = 6 + (116 - 8);
        byte[] empty = Arrays.copyOf(bare, witness + 1 + 4);
        empty[witness] = 0;
        assertThatThrownBy(() -> Transaction.of(empty)).hasMessageContaining("witnesses");
    }

    private static boolean isFatal(Throwable thrown) {
        return ((MalformedMessageException) thrown).isFatal();
    }

    /** Every mutation, split at any point, yields a message or a {@link MalformedMessageException}. */
    @Test
    @Tag("slow")
    void mutatedPayloadsAreNeverFatal() {
        SplittableRandom random = new SplittableRandom(1);
        List<String> names = List.of(
                "addr-from-bcoin",
                "addrv2-constructed",
                "block-full-from-bcoin",
                "blocktxn-from-bcoin",
                "cmpctblock-from-bcoin",
                "getblocktxn-to-bcoin",
                "getheaders-to-bcoin",
                "headers3-from-bcoin",
                "inv-blocks-from-bcoin",
                "reject-block-from-bcoin",
                "sendcmpct-from-bcoin",
                "version-from-bcoin");
        int read = 0;
        for (int round = 0; round < 20_000; round++) {
            byte[] wire = bytes.computeIfAbsent(names.get(round % names.size()), VectorsTest::bytes)
                    .clone();
            for (int i = random.nextInt(4); i >= 0; i--)
                wire[random.nextInt(24, wire.length)] = (byte) (random.nextBoolean() ? 255 : random.nextInt());
            byte[] content = Arrays.copyOfRange(wire, 24, wire.length - random.nextInt(8) / 7 * random.nextInt(10));
            byte[] whole = Envelope.encode(
                    Network.REGTEST,
                    new Message.Raw(
                            new String(wire, 4, 12, StandardCharsets.US_ASCII)
                                    .strip()
                                    .replace("\0", ""),
                            content));
            Envelope envelope = new Envelope(Network.REGTEST);
            try {
                int cut = random.nextInt(whole.length);
                assertThat(envelope.next(ByteBuffer.wrap(whole, 0, cut))).isNull();
                if (envelope.next(ByteBuffer.wrap(whole, cut, whole.length - cut)) != null) read++;
            } catch (MalformedMessageException expected) {
                assertThat(expected.isFatal()).isFalse();
            }
        }
        assertThat(read).isBetween(2_000, 19_000);
    }

    private final java.util.Map<String, byte[]> bytes = new java.util.HashMap<>();
}
