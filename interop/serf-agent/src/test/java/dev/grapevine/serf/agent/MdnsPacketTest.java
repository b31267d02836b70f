package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.serf.types.Bytes;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;

/**
 * Multicast DNS messages; the real agent's (serf 0.9.4, {@code serf agent -discover=blue}) were captured on a veth
 * pair.
 */
class MdnsPacketTest {
    private static final Bytes REAL_QUESTION =
            Bytes.hex("4e49000000010000000000000a5f736572665f626c7565045f746370056c6f63616c00000c0001");
    private static final Bytes REAL_ANSWER =
            Bytes.hex("0000840000000004000000000a5f736572665f626c7565045f746370056c6f6361"
                    + "6c00000c0001000000780005026d61c00cc02d0021000100000078000a000a00011f0a02766d00c044000100010000007800040a4d"
                    + "0001c02d0010000100000078001413536572662027626c75652720636c7573746572");

    static LongStream seeds() {
        Long seed = Long.getLong("grapevine.seed");
        return seed == null ? LongStream.range(1, 5) : LongStream.of(seed);
    }

    private static Address address(String ip) throws Exception {
        return Address.of(InetAddress.getByName(ip).getAddress(), 7946);
    }

    @Test
    void messagesMatchSerfs() throws Exception {
        assertThat(MdnsDiscovery.read(ByteBuffer.wrap(REAL_QUESTION.array()))).isNotNull();
        byte[] question =
                MdnsDiscovery.question(0x4E49, MdnsDiscovery.service("blue")).toWire();
        assertThat(Bytes.of(question)).isEqualTo(REAL_QUESTION);
        Message answer = MdnsDiscovery.answer("blue", "ma", "vm", address("10.77.0.1"));
        Message real = new Message(REAL_ANSWER.array());
        assertThat(answer.getHeader()).hasToString(real.getHeader().toString());
        assertThat(answer.sectionToString(Section.ANSWER)).isEqualTo(real.sectionToString(Section.ANSWER));
    }

    @Test
    void extractsTheAddressFromSerfsResponse() throws Exception {
        ByteBuffer answer = ByteBuffer.wrap(REAL_ANSWER.array());
        assertThat(MdnsDiscovery.addresses(answer, MdnsDiscovery.service("blue")))
                .containsExactly("10.77.0.1:7946");
        assertThat(MdnsDiscovery.addresses(answer, MdnsDiscovery.service("green")))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "10.77.1.9, 10.77.0.1, 16, true",
        "10.78.0.1, 10.77.0.1, 16, false",
        "10.77.0.130, 10.77.0.1, 25, false",
        "2001:db8::1, 2001:db8::2, 64, true",
        "2001:db8::1, 10.77.0.1, 0, false"
    })
    void subnetCheck(String sender, String local, int bits, boolean expected) throws Exception {
        assertThat(MdnsDiscovery.isInSubnet(
                        InetAddress.getByName(sender).getAddress(),
                        InetAddress.getByName(local).getAddress(),
                        bits))
                .isEqualTo(expected);
    }

    @Test
    void anIpv6AddressIsWrittenAndRead() throws Exception {
        byte[] answer = MdnsDiscovery.answer("blue", "node-6", "host", address("fd00::6"))
                .toWire();
        assertThat(MdnsDiscovery.addresses(ByteBuffer.wrap(answer), MdnsDiscovery.service("blue")))
                .containsExactly("[fd00::6]:7946");
    }

    @Test
    void rejectsACompressionLoop() {
        ByteBuffer packet = ByteBuffer.wrap(REAL_QUESTION.array().clone());
        packet.putShort(12, (short) 0xC00C);
        assertThat(MdnsDiscovery.read(packet)).isNull();
    }

    @Test
    void rejectsAnOverlongLabel() {
        assertThatThrownBy(() -> MdnsDiscovery.service("x".repeat(64))).hasMessageContaining("too long");
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void corruptMessagesAreParsedOrRejected(long seed) throws Exception {
        RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
        int rejected = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = REAL_ANSWER.array().clone();
            for (int flips = random.nextInt(1, 6); flips > 0; flips--)
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            ByteBuffer packet = ByteBuffer.wrap(bytes, 0, random.nextInt(bytes.length + 1));
            MdnsDiscovery.addresses(packet, MdnsDiscovery.service("blue"));
            if (MdnsDiscovery.read(packet) == null) rejected++;
        }
        assertThat(rejected).isBetween(1_000, 19_999);
    }
}
