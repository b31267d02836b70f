package dev.grapevine.agent.dns;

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

/** The agent's DNS server, over UDP and TCP (RFC 1035, RFC 6891, RFC 7766). */
public final class DnsServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DnsServer.class);
    private static final int DEFAULT_UDP_BYTES = 512; // the limit without EDNS
    private static final int MAX_UDP_BYTES = 1_232; // avoids IP fragmentation on common networks
    private static final int MAX_CONNECTIONS = 200;
    private static final int IDLE_TIMEOUT_MILLIS = 10_000;

    private final DnsResolver resolver;
    private final DatagramSocket udpSocket;
    private final ServerSocket tcpListener;
    private final ArrayBlockingQueue<Socket> openConnections =
            new ArrayBlockingQueue<>(MAX_CONNECTIONS); // oldest first
    private final ResponseRateLimiter rateLimiter = new ResponseRateLimiter(); // confined to the UDP thread

    public DnsServer(InetSocketAddress address, DnsResolver resolver) throws IOException {
        this.resolver = resolver;
        Sockets sockets = Sockets.bind(address);
        udpSocket = sockets.udpSocket();
        tcpListener = sockets.tcpListener();
        Thread.ofPlatform().daemon().name("dns").start(this::serveUdp);
        Thread.ofPlatform().daemon().name("dns-connections").start(this::accept);
    }

    /** A UDP and a TCP socket on the same port. */
    private record Sockets(DatagramSocket udpSocket, ServerSocket tcpListener) {
        private static final int BIND_ATTEMPTS = 20; // an ephemeral TCP port may be taken for UDP

        static Sockets bind(InetSocketAddress address) throws IOException {
            for (int i = 1; ; i++) {
                ServerSocket tcpListener = new ServerSocket();
                try {
                    tcpListener.setReuseAddress(true);
                    tcpListener.bind(address);
                    return new Sockets(
                            new DatagramSocket(new InetSocketAddress(address.getAddress(), tcpListener.getLocalPort())),
                            tcpListener);
                } catch (IOException e) {
                    tcpListener.close();
                    if (address.getPort() != 0 || i == BIND_ATTEMPTS) throw e;
                }
            }
        }
    }

    public int port() {
        return udpSocket.getLocalPort();
    }

    private void serveUdp() {
        DatagramPacket packet = new DatagramPacket(new byte[4_096], 4_096);
        while (!udpSocket.isClosed()) {
            try {
                packet.setLength(4_096);
                udpSocket.receive(packet);
                byte[] response = respond(Arrays.copyOf(packet.getData(), packet.getLength()), false);
                if (response.length == 0) continue;
                response = rateLimiter.limit(packet.getAddress(), packet.getLength(), response, System.nanoTime());
                udpSocket.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
            } catch (IOException | RuntimeException e) {
                if (!udpSocket.isClosed()) LOG.debug("UDP DNS query failed: {}", e.toString());
            }
        }
    }

    private void accept() {
        while (!tcpListener.isClosed()) {
            try {
                Socket socket = tcpListener.accept();
                // Evict the oldest connection, so that idle ones cannot lock clients out.
                while (!openConnections.offer(socket))
                    if (openConnections.poll() instanceof Socket oldest) oldest.close();
                Thread.ofVirtual().start(() -> serveTcp(socket));
            } catch (IOException e) {
                if (tcpListener.isClosed()) return;
                LOG.debug("cannot accept a DNS connection: {}", e.toString());
                LockSupport.parkNanos(
                        TimeUnit.MILLISECONDS.toNanos(100)); // back off, e.g. when out of file descriptors
            }
        }
    }

    private void serveTcp(Socket socket) {
        try (socket) {
            socket.setSoTimeout(IDLE_TIMEOUT_MILLIS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            while (true) {
                byte[] query = new byte[in.readUnsignedShort()];
                in.readFully(query);
                byte[] response = respond(query, true);
                if (response.length == 0) return;
                byte[] framed = new byte[2 + response.length];
                framed[0] = (byte) (response.length >> 8);
                framed[1] = (byte) response.length;
                System.arraycopy(response, 0, framed, 2, response.length);
                out.write(framed);
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("DNS connection closed: {}", e.toString());
        } finally {
            openConnections.remove(socket);
        }
    }

    /** Returns the encoded response, truncated to fit UDP unless {@code tcp}; empty if the input must be ignored. */
    private byte[] respond(byte[] bytes, boolean tcp) throws IOException {
        if (bytes.length < Header.LENGTH || bytes[2] < 0) return new byte[0]; // too short, or itself a response
        Header queryHeader = new Header(bytes);
        Message query;
        try {
            query = new Message(bytes);
        } catch (IOException malformed) {
            query = new Message(); // no question, so FORMERR below
        }
        Message response = new Message(queryHeader.getID());
        response.getHeader().setOpcode(queryHeader.getOpcode());
        response.getHeader().setFlag(Flags.QR);
        if (queryHeader.getFlag(Flags.RD)) response.getHeader().setFlag(Flags.RD);
        Record question = query.getQuestion();
        if (question != null) response.addRecord(question, Section.QUESTION);
        OPTRecord edns = query.getOPT();
        boolean unsupportedVersion = edns != null && edns.getVersion() > 0;
        if (queryHeader.getOpcode() != Opcode.QUERY)
            response.getHeader().setRcode(Rcode.NOTIMP); // such as a dynamic update
        else if (question == null || query.getSection(Section.QUESTION).size() > 1)
            response.getHeader().setRcode(Rcode.FORMERR);
        else if (!unsupportedVersion) respond(question, response);
        if (edns != null)
            response.addRecord(
                    new OPTRecord(MAX_UDP_BYTES, unsupportedVersion ? Rcode.BADVERS >> 4 : 0, 0), Section.ADDITIONAL);
        int maxBytes = tcp
                ? 0xFFFF
                : edns == null
                        ? DEFAULT_UDP_BYTES
                        : Math.clamp(edns.getPayloadSize(), DEFAULT_UDP_BYTES, MAX_UDP_BYTES);
        return truncate(response, maxBytes);
    }

    private void respond(Record question, Message response) {
        try {
            resolver.resolve(question, response);
        } catch (RuntimeException e) {
            LOG.warn("DNS query {} failed", question, e);
            response.getHeader().setRcode(Rcode.SERVFAIL);
        }
    }

    /**
     * Drops records until the response fits. Some clients never retry over TCP, so a partial answer is better than
     * none.
     */
    private static byte[] truncate(Message response, int maxBytes) {
        byte[] bytes = response.toWire(0xFFFF);
        if (bytes.length <= maxBytes) return bytes;
        OPTRecord edns = response.getOPT();
        response.removeAllRecords(Section.ADDITIONAL);
        if (edns != null) response.addRecord(edns, Section.ADDITIONAL);
        bytes = response.toWire(0xFFFF);
        List<Record> answers = response.getSection(Section.ANSWER);
        while (bytes.length > maxBytes && !answers.isEmpty()) {
            response.getHeader().setFlag(Flags.TC);
            answers = answers.subList(0, answers.size() * maxBytes / bytes.length);
            response.removeAllRecords(Section.ANSWER);
            for (Record record : answers) response.addRecord(record, Section.ANSWER);
            bytes = response.toWire(0xFFFF);
        }
        return bytes;
    }

    @Override
    public void close() throws IOException {
        udpSocket.close();
        tcpListener.close();
        for (Socket connection : openConnections) connection.close();
    }
}
