package dev.grapevine.agent;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Header;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;

/** The DNS port of the agent, for datagrams and for connections (RFC 1035, RFC 6891, RFC 7766). */
final class DnsServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DnsServer.class);
    private static final int USUAL_BYTES = 512; // of an answer without EDNS
    private static final int MOST_BYTES = 1_232; // which no usual network splits
    private static final int MOST_CONNECTIONS = 200;
    private static final int IDLE_MILLIS = 10_000;

    private final DnsNames names;
    private final DatagramSocket datagrams;
    private final ServerSocket connections;
    private final ArrayBlockingQueue<Socket> open = new ArrayBlockingQueue<>(MOST_CONNECTIONS); // the oldest first
    private final ReplyLimit limit = new ReplyLimit(); // used by the thread for datagrams alone

    DnsServer(InetSocketAddress address, DnsNames names) throws IOException {
        this.names = names;
        Ports ports = Ports.bind(address);
        datagrams = ports.datagrams();
        connections = ports.connections();
        Thread.ofPlatform().daemon().name("dns").start(this::answerDatagrams);
        Thread.ofPlatform().daemon().name("dns-connections").start(this::accept);
    }

    /** Both kinds of sockets at one port. */
    private record Ports(DatagramSocket datagrams, ServerSocket connections) {
        private static final int TRIES = 20; // of random ports that are free for one kind only

        static Ports bind(InetSocketAddress address) throws IOException {
            for (int i = 1; ; i++) {
                ServerSocket connections = new ServerSocket();
                try {
                    connections.setReuseAddress(true);
                    connections.bind(address);
                    return new Ports(
                            new DatagramSocket(new InetSocketAddress(address.getAddress(), connections.getLocalPort())),
                            connections);
                } catch (IOException taken) {
                    connections.close();
                    if (address.getPort() != 0 || i == TRIES) throw taken;
                }
            }
        }
    }

    int port() {
        return datagrams.getLocalPort();
    }

    private void answerDatagrams() {
        DatagramPacket packet = new DatagramPacket(new byte[4_096], 4_096);
        while (!datagrams.isClosed()) {
            try {
                packet.setLength(4_096);
                datagrams.receive(packet);
                byte[] answer = answer(Arrays.copyOf(packet.getData(), packet.getLength()), false);
                if (answer.length == 0) continue;
                answer = limit.limited(packet.getAddress(), packet.getLength(), answer, System.nanoTime());
                datagrams.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
            } catch (IOException | RuntimeException failed) {
                if (!datagrams.isClosed()) LOG.debug("a question by DNS failed: {}", failed.toString());
            }
        }
    }

    private void accept() {
        while (!connections.isClosed()) {
            try {
                Socket socket = connections.accept();
                // Strangers who hold their connections keep nobody out.
                while (!open.offer(socket)) if (open.poll() instanceof Socket oldest) oldest.close();
                Thread.ofVirtual().start(() -> serve(socket));
            } catch (IOException failed) {
                if (connections.isClosed()) return;
                LOG.debug("a connection for DNS failed: {}", failed.toString());
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100)); // if no file descriptors are left
            }
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            socket.setSoTimeout(IDLE_MILLIS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            while (true) {
                byte[] query = new byte[in.readUnsignedShort()];
                in.readFully(query);
                byte[] answer = answer(query, true);
                if (answer.length == 0) return;
                byte[] framed = new byte[2 + answer.length];
                framed[0] = (byte) (answer.length >> 8);
                framed[1] = (byte) answer.length;
                System.arraycopy(answer, 0, framed, 2, answer.length);
                out.write(framed);
            }
        } catch (IOException | RuntimeException over) {
            LOG.debug("a connection for DNS ends: {}", over.toString());
        } finally {
            open.remove(socket);
        }
    }

    /** Returns nothing for bytes that cannot be answered. An answer that is too long for a datagram says so. */
    private byte[] answer(byte[] bytes, boolean stream) throws IOException {
        if (bytes.length < Header.LENGTH || bytes[2] < 0) return new byte[0]; // too short, or itself an answer
        Header asked = new Header(bytes);
        Message query;
        try {
            query = new Message(bytes);
        } catch (IOException malformed) {
            query = new Message(); // without a question
        }
        Message answer = new Message(asked.getID());
        answer.getHeader().setOpcode(asked.getOpcode());
        answer.getHeader().setFlag(Flags.QR);
        if (asked.getFlag(Flags.RD)) answer.getHeader().setFlag(Flags.RD);
        Record question = query.getQuestion();
        if (question != null) answer.addRecord(question, Section.QUESTION);
        OPTRecord options = query.getOPT();
        boolean isNewer = options != null && options.getVersion() > 0;
        if (asked.getOpcode() != Opcode.QUERY) answer.getHeader().setRcode(Rcode.NOTIMP); // an update, for example
        else if (question == null || query.getSection(Section.QUESTION).size() > 1)
            answer.getHeader().setRcode(Rcode.FORMERR);
        else if (!isNewer) answer(question, answer);
        if (options != null)
            answer.addRecord(new OPTRecord(MOST_BYTES, isNewer ? Rcode.BADVERS >> 4 : 0, 0), Section.ADDITIONAL);
        int room = stream
                ? 0xFFFF
                : options == null ? USUAL_BYTES : Math.clamp(options.getPayloadSize(), USUAL_BYTES, MOST_BYTES);
        return fitting(answer, room);
    }

    private void answer(Record question, Message answer) {
        try {
            names.answer(question, answer);
        } catch (RuntimeException fault) {
            LOG.warn("the question {} failed", question, fault);
            answer.getHeader().setRcode(Rcode.SERVFAIL);
        }
    }

    /** Leaves out what has no room. Some clients never ask again by TCP, so a part is better than nothing. */
    private static byte[] fitting(Message answer, int room) {
        byte[] bytes = answer.toWire(0xFFFF);
        if (bytes.length <= room) return bytes;
        OPTRecord options = answer.getOPT();
        answer.removeAllRecords(Section.ADDITIONAL);
        if (options != null) answer.addRecord(options, Section.ADDITIONAL);
        bytes = answer.toWire(0xFFFF);
        List<Record> all = answer.getSection(Section.ANSWER);
        while (bytes.length > room && !all.isEmpty()) {
            answer.getHeader().setFlag(Flags.TC);
            all = all.subList(0, all.size() * room / bytes.length);
            answer.removeAllRecords(Section.ANSWER);
            for (Record each : all) answer.addRecord(each, Section.ANSWER);
            bytes = answer.toWire(0xFFFF);
        }
        return bytes;
    }

    @Override
    public void close() throws IOException {
        datagrams.close();
        connections.close();
        for (Socket each : open) each.close();
    }
}
