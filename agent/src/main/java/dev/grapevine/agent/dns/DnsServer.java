package dev.grapevine.agent.dns;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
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
    // Clients choose their limit. HAProxy raises it to see all instances, since it does not retry over TCP.
    private static final int MAX_UDP_BYTES = 65_507;
    private static final int MAX_QUERY_BYTES = 1_232; // advertised by EDNS
    private static final int MAX_CONNECTIONS = 200;
    private static final int IDLE_TIMEOUT_MILLIS = 10_000;

    private static final int BIND_ATTEMPTS = 20; // an ephemeral TCP port may be taken for UDP

    private final DnsResolver resolver;
    private final ArrayBlockingQueue<Socket> openConnections =
            new ArrayBlockingQueue<>(MAX_CONNECTIONS); // oldest first
    private final ResponseRateLimiter rateLimiter = new ResponseRateLimiter();
    private final UdpListeners udp;
    private final ServerSocket tcpListener;

    public DnsServer(InetSocketAddress address, DnsResolver resolver) throws IOException {
        this.resolver = resolver;
        Sockets sockets = bind(address);
        udp = sockets.udp();
        tcpListener = sockets.tcp();
        Thread.ofPlatform().daemon().name("dns-connections").start(this::accept);
    }

    /** UDP and TCP on the same port. */
    private record Sockets(UdpListeners udp, ServerSocket tcp) {}

    private Sockets bind(InetSocketAddress address) throws IOException {
        for (int i = 1; ; i++) {
            ServerSocket tcp = new ServerSocket();
            try {
                tcp.setReuseAddress(true);
                tcp.bind(address);
                return new Sockets(
                        new UdpListeners(
                                new InetSocketAddress(address.getAddress(), tcp.getLocalPort()), this::respondByUdp),
                        tcp);
            } catch (IOException e) {
                tcp.close();
                if (address.getPort() != 0 || i == BIND_ATTEMPTS) throw e;
            }
        }
    }

    public int port() {
        return tcpListener.getLocalPort();
    }

    private byte[] respondByUdp(InetAddress client, byte[] query) {
        return rateLimiter.limit(client, query.length, respond(client, query, false), System.nanoTime());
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
            OutputStream out = socket.getOutputStream();
            while (true) {
                byte[] query = new byte[in.readUnsignedShort()];
                in.readFully(query);
                byte[] response = respond(socket.getInetAddress(), query, true);
                if (response.length == 0) return;
                out.write(ByteBuffer.allocate(2 + response.length)
                        .putShort((short) response.length)
                        .put(response)
                        .array());
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("DNS connection closed: {}", e.toString());
        } finally {
            openConnections.remove(socket);
        }
    }

    /** Returns the encoded response, truncated to fit; empty if the input must be ignored. */
    private byte[] respond(InetAddress client, byte[] bytes, boolean tcp) {
        if (bytes.length < Header.LENGTH || bytes[2] < 0) return new byte[0]; // too short, or itself a response
        Message query = parse(bytes);
        Header queryHeader = query.getHeader();
        Message response = new Message(queryHeader.getID());
        response.getHeader().setOpcode(queryHeader.getOpcode());
        response.getHeader().setFlag(Flags.QR);
        if (queryHeader.getFlag(Flags.RD)) response.getHeader().setFlag(Flags.RD);
        Record question = query.getQuestion();
        if (question != null) response.addRecord(question, Section.QUESTION);
        OPTRecord edns = query.getOPT();
        boolean unsupportedVersion = edns != null && edns.getVersion() > 0;
        if (edns != null)
            response.addRecord(
                    new OPTRecord(MAX_QUERY_BYTES, unsupportedVersion ? Rcode.BADVERS >> 4 : 0, 0), Section.ADDITIONAL);
        int udpBytes =
                edns == null ? DEFAULT_UDP_BYTES : Math.clamp(edns.getPayloadSize(), DEFAULT_UDP_BYTES, MAX_UDP_BYTES);
        if (queryHeader.getOpcode() != Opcode.QUERY)
            response.getHeader().setRcode(Rcode.NOTIMP); // such as a dynamic update
        else if (question == null || query.getSection(Section.QUESTION).size() > 1)
            response.getHeader().setRcode(Rcode.FORMERR);
        else if (!unsupportedVersion) resolve(question, response, tcp ? Message.MAXLENGTH : udpBytes, client);
        return response.toWire();
    }

    /** Returns the query, or only its header if the rest is malformed. */
    private static Message parse(byte[] bytes) {
        try {
            return new Message(bytes);
        } catch (IOException malformed) {
            Message header = new Message((bytes[0] & 0xFF) << 8 | bytes[1] & 0xFF);
            header.getHeader().setOpcode(bytes[2] >> 3 & 0xF);
            return header;
        }
    }

    private void resolve(Record question, Message response, int maxBytes, InetAddress client) {
        try {
            resolver.resolve(question, response, maxBytes, client.hashCode());
        } catch (RuntimeException e) {
            LOG.warn("DNS query {} failed", question, e);
            response.getHeader().setRcode(Rcode.SERVFAIL);
        }
    }

    @Override
    public void close() throws IOException {
        udp.close();
        tcpListener.close();
        for (Socket connection : openConnections) connection.close();
    }
}
