package dev.grapevine.inspect.serf;

import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * Sends memberlist pings from one UDP socket, and collects the responses.
 */
final class SerfPinger implements AutoCloseable {
    private static final int MAX_PACKET_BYTES = 65_536;

    private final PacketCodec codec;
    private final DatagramSocket socket;
    private final SecureRandom random = new SecureRandom();
    private final byte[] buffer = new byte[MAX_PACKET_BYTES];
    private final Map<Long, String> pending = new HashMap<>(); // by unpredictable sequence number
    private final Map<String, Message> responses = new HashMap<>();

    SerfPinger(PacketCodec codec) throws IOException {
        this.codec = codec;
        this.socket = new DatagramSocket();
    }

    /** @param ping creates the message from its sequence number */
    void send(String target, InetSocketAddress to, LongFunction<Message> ping) {
        long seqNo = Integer.toUnsignedLong(random.nextInt());
        MsgPackWriter message = new MsgPackWriter(Encoding.GOSSIP);
        Message.write(ping.apply(seqNo), message);
        if (message.size() > MAX_PACKET_BYTES / 2) return; // implausibly long name
        ByteBuffer packet = ByteBuffer.wrap(buffer);
        codec.encode(message.view(), false, packet);
        try {
            socket.send(new DatagramPacket(buffer, packet.position(), to));
            pending.put(seqNo, target);
        } catch (IOException e) {
            // Like a lost packet. Other addresses may still be reachable.
        }
    }

    /** Waits until every target has an ack, and returns for each its ack or else its nack, also from earlier calls. */
    Map<String, Message> await(Duration timeout) throws IOException {
        long end = System.nanoTime() + timeout.toNanos();
        try {
            for (long millis = timeout.toMillis();
                    millis > 0 && !pending.isEmpty();
                    millis = (end - System.nanoTime()) / 1_000_000) {
                DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
                socket.setSoTimeout((int) millis);
                socket.receive(packet);
                read(ByteBuffer.wrap(buffer, 0, packet.getLength()));
            }
        } catch (SocketTimeoutException e) {
            // The others have no response.
        }
        return Map.copyOf(responses);
    }

    private void read(ByteBuffer packet) {
        List<Message> messages = new ArrayList<>();
        try {
            codec.decode(packet, messages);
        } catch (MalformedMessageException e) {
            return;
        }
        for (Message message : messages) {
            String target = switch (message) {
                case Message.Ack ack -> pending.get(ack.seqNo());
                case Message.Nack nack -> pending.get(nack.seqNo());
                default -> null; // piggybacked gossip
            };
            if (target == null) continue;
            responses.put(target, message);
            if (message instanceof Message.Ack) pending.values().removeIf(target::equals);
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
