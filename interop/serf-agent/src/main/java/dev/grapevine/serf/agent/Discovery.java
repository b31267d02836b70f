package dev.grapevine.serf.agent;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.core.Address;
import dev.grapevine.serf.node.SerfNodeBuilder;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ProtocolFamily;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.TXTRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Finds members of a cluster on the local network by multicast DNS, and answers the searches of others: service
 * {@code _serf_<cluster>._tcp}, over IPv4 or IPv6 like the agent's own address. Source: hashicorp/serf,
 * cmd/serf/command/agent/mdns.go, and RFC 6762.
 */
final class Discovery implements AutoCloseable {
    private static final String GROUP = "224.0.0.251";
    private static final String GROUP6 = "ff02::fb";
    private static final int PORT = 5353;
    private static final long POLL_SECONDS = 60;
    private static final long PAUSE_SECONDS = 5;
    private static final int TTL_SECONDS = 120;
    private static final int ANSWERS_MILLIS = 1_000;
    private static final int MAX_PACKET_BYTES = 9_000;
    private static final int MAX_KNOWN = 4_096;

    private final SerfAgent agent;
    private final boolean replay;
    private final Name service;
    private final Address own;
    private final Message answer;
    private final List<NetworkInterface> interfaces;
    private final DatagramChannel listener;
    private final BlockingQueue<InetSocketAddress> asked = new ArrayBlockingQueue<>(1);
    private final Set<String> known = new LinkedHashSet<>();
    private final List<Thread> threads = new ArrayList<>();

    private Discovery(
            SerfAgent agent,
            AgentConfig config,
            Address own,
            List<NetworkInterface> interfaces,
            DatagramChannel listener)
            throws IOException {
        this.agent = agent;
        this.replay = config.isOn("replay_on_join");
        this.own = own;
        this.interfaces = interfaces;
        this.listener = listener;
        this.service = service(config.text("discover"));
        // A name that does not fit DNS is reported at the start, not with the first question.
        this.answer = answer(config.text("discover"), agent.node().name(), hostName(), own);
    }

    static Name service(String cluster) throws TextParseException {
        return name("_serf_" + cluster + "._tcp.local.");
    }

    private static Name name(String name) throws TextParseException {
        return Name.fromString(new String(name.getBytes(UTF_8), ISO_8859_1)); // its characters are bytes
    }

    static Message question(int id, Name service) {
        Message question = new Message(id);
        question.addRecord(Record.newRecord(service, Type.PTR, DClass.IN), Section.QUESTION);
        return question;
    }

    /** Says where a member is. */
    static Message answer(String cluster, String member, String hostName, Address at) throws IOException {
        Name service = service(cluster);
        Name instance = name(member + "." + service);
        Name host = name(hostName + ".");
        InetAddress ip = InetAddress.getByAddress(at.ip());
        Message answer = new Message(0);
        answer.getHeader().setFlag(Flags.QR);
        answer.getHeader().setFlag(Flags.AA);
        for (Record each : List.of(
                new PTRRecord(service, DClass.IN, TTL_SECONDS, instance),
                new SRVRecord(instance, DClass.IN, TTL_SECONDS, 10, 1, at.port(), host),
                at.ip().length == 4
                        ? new ARecord(host, DClass.IN, TTL_SECONDS, ip)
                        : new AAAARecord(host, DClass.IN, TTL_SECONDS, ip),
                new TXTRecord(instance, DClass.IN, TTL_SECONDS, "Serf '" + cluster + "' cluster")))
            answer.addRecord(each, Section.ANSWER);
        return answer;
    }

    /** Starts to answer and to search if the configuration says so, else returns null. */
    static @Nullable Discovery start(AgentConfig config, SerfAgent agent) throws UserError {
        if (!config.has("discover")) return null;
        Address own = agent.node().address().address();
        String version = own.ip().length == 4 ? "4" : "6";
        DatagramChannel listener = null;
        try {
            if (config.isOn("mdns.disable_ipv" + version))
                throw new IOException("IPv" + version + " is disabled, but our address is " + own.host());
            String name = config.has("mdns.interface") ? config.text("mdns.interface") : config.text("interface");
            NetworkInterface on = name.isEmpty() ? null : NetworkInterface.getByName(name);
            List<NetworkInterface> interfaces = on == null ? candidates(own) : List.of(on);
            if (interfaces.isEmpty()) throw new IOException("no network interface can multicast");
            listener = DatagramChannel.open(family(own));
            listener.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            if (listener.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT))
                listener.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            listener.bind(new InetSocketAddress(PORT));
            for (NetworkInterface each : interfaces) listener.join(group(own), each);
            if (interfaces.size() == 1)
                listener.setOption(StandardSocketOptions.IP_MULTICAST_IF, interfaces.getFirst());
            Discovery discovery = new Discovery(agent, config, own, interfaces, listener);
            discovery.threads.add(
                    Thread.ofPlatform().daemon().name("mdns-answers").start(discovery::answer));
            discovery.threads.add(Thread.ofPlatform().daemon().name("mdns-poll").start(discovery::poll));
            return discovery;
        } catch (IOException | RuntimeException failed) {
            closeQuietly(listener);
            throw new UserError("Error starting mDNS listener: " + failed.getMessage());
        }
    }

    private static List<NetworkInterface> candidates(Address own) throws IOException {
        NetworkInterface bound =
                own.isWildcard() ? null : NetworkInterface.getByInetAddress(InetAddress.getByAddress(own.ip()));
        if (bound != null) return List.of(bound);
        List<NetworkInterface> able = new ArrayList<>();
        for (NetworkInterface each : NetworkInterface.networkInterfaces().toList())
            if (each.isUp()
                    && each.supportsMulticast()
                    && each.inetAddresses().anyMatch(ip -> ip.getAddress().length == own.ip().length)) able.add(each);
        return able;
    }

    private static InetAddress group(Address own) throws UnknownHostException {
        return InetAddress.getByName(own.ip().length == 4 ? GROUP : GROUP6);
    }

    private static ProtocolFamily family(Address own) {
        return own.ip().length == 4 ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
    }

    private static String hostName() {
        try {
            return SerfNodeBuilder.hostName().toLowerCase(Locale.ROOT);
        } catch (IllegalStateException nameless) {
            return "localhost";
        }
    }

    /** Answers questions until closed. */
    private void answer() {
        ByteBuffer packet = ByteBuffer.allocate(MAX_PACKET_BYTES);
        while (listener.isOpen()) {
            try {
                packet.clear();
                InetSocketAddress from = (InetSocketAddress) listener.receive(packet);
                if (!isNear(from.getAddress())) continue;
                byte[] reply = replyTo(packet.flip());
                if (reply == null) continue;
                // The asking node has probably just started. Asking back finds it even if our answer is lost.
                if (!Address.of(from.getAddress().getAddress(), own.port()).equals(own)) asked.offer(from);
                // A question from another port gets a direct answer. The other members ask for themselves.
                boolean toAll = from.getPort() == PORT;
                listener.send(ByteBuffer.wrap(reply), toAll ? new InetSocketAddress(group(own), PORT) : from);
            } catch (java.nio.channels.ClosedChannelException closed) {
                return;
            } catch (IOException failed) {
                agent.log().debug("agent.mdns: " + failed.getMessage());
            }
        }
    }

    /** The port is open to everybody, but only neighbours may ask (RFC 6762, section 11). */
    private boolean isNear(InetAddress from) {
        return from.isLoopbackAddress()
                || from.isLinkLocalAddress()
                || interfaces.stream()
                        .flatMap(each -> each.getInterfaceAddresses().stream())
                        .anyMatch(each -> isWithin(
                                from.getAddress(), each.getAddress().getAddress(), each.getNetworkPrefixLength()));
    }

    /** Whether an address begins with the same bits as another one. */
    static boolean isWithin(byte[] ip, byte[] other, int bits) {
        int rest = 8 * ip.length - bits;
        return ip.length == other.length
                && new BigInteger(1, ip).shiftRight(rest).equals(new BigInteger(1, other).shiftRight(rest));
    }

    private byte @Nullable [] replyTo(ByteBuffer packet) {
        Message asked = read(packet);
        if (asked == null || asked.getHeader().getFlag(Flags.QR)) return null;
        for (Record question : asked.getSection(Section.QUESTION))
            for (Record each : answer.getSection(Section.ANSWER))
                if (each.getName().equals(question.getName())) {
                    answer.getHeader().setID(asked.getHeader().getID());
                    return answer.toWire();
                }
        return null;
    }

    /** Null if the packet is no question or answer. */
    static @Nullable Message read(ByteBuffer packet) {
        try {
            Message read = new Message(packet.slice());
            return read.getHeader().getOpcode() == Opcode.QUERY ? read : null;
        } catch (IOException | RuntimeException hostile) {
            return null;
        }
    }

    /** Asks at the start, every minute, and when another node asks, with a pause in between. Joins new members. */
    private void poll() {
        try {
            while (listener.isOpen()) {
                join(ask());
                TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
                asked.poll(POLL_SECONDS - PAUSE_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void join(List<String> found) {
        if (found.isEmpty()) return;
        try {
            int reached = agent.join(found, replay);
            if (reached > 0) agent.log().info("agent.mdns: Joined " + reached + " hosts");
        } catch (UserError failed) {
            agent.log().error("agent.mdns: Failed to join: " + failed.why());
            // The reference never tries these addresses again.
            found.forEach(known::remove);
        }
    }

    /** Asks on every interface. Returns the new addresses that answered, without our own. */
    private List<String> ask() {
        List<String> fresh = new ArrayList<>();
        for (NetworkInterface each : interfaces) {
            try (DatagramChannel channel = DatagramChannel.open(family(own))) {
                channel.setOption(StandardSocketOptions.IP_MULTICAST_IF, each);
                channel.bind(new InetSocketAddress(0));
                int id = ThreadLocalRandom.current().nextInt(1, 1 << 16);
                ByteBuffer question = ByteBuffer.wrap(question(id, service).toWire());
                channel.send(question, new InetSocketAddress(group(own), PORT));
                collect(channel, fresh);
            } catch (java.nio.channels.ClosedChannelException closed) {
                return fresh;
            } catch (IOException failed) {
                agent.log().error("agent.mdns: Failed to poll for new hosts: " + failed.getMessage());
            }
        }
        return fresh;
    }

    private void collect(DatagramChannel channel, List<String> fresh) throws IOException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ANSWERS_MILLIS);
        byte[] buffer = new byte[MAX_PACKET_BYTES];
        java.net.DatagramPacket packet = new java.net.DatagramPacket(buffer, buffer.length);
        for (long left; (left = end - System.nanoTime()) > 0; ) {
            channel.socket().setSoTimeout((int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(left)));
            try {
                packet.setLength(buffer.length);
                channel.socket().receive(packet);
            } catch (SocketTimeoutException quiet) {
                return;
            }
            for (String address : addresses(ByteBuffer.wrap(buffer, 0, packet.getLength()), service))
                if (!address.equals(own.toString()) && known.size() < MAX_KNOWN && known.add(address))
                    fresh.add(address);
        }
    }

    /** The addresses of a service's instances in one answer, as {@code ip:port}; none if the answer is malformed. */
    static List<String> addresses(ByteBuffer packet, Name service) {
        Message answer = read(packet);
        if (answer == null) return List.of();
        Set<Name> instances = new HashSet<>();
        Map<Name, InetAddress> hosts = new HashMap<>();
        List<Record> records = new ArrayList<>(answer.getSection(Section.ANSWER));
        records.addAll(answer.getSection(Section.ADDITIONAL));
        for (Record each : records)
            switch (each) {
                case PTRRecord pointer when pointer.getName().equals(service) -> instances.add(pointer.getTarget());
                case ARecord host -> hosts.put(host.getName(), host.getAddress());
                case AAAARecord host -> hosts.put(host.getName(), host.getAddress());
                default -> {}
            }
        List<String> found = new ArrayList<>();
        for (Record each : records)
            if (each instanceof SRVRecord at && instances.contains(at.getName()) && at.getPort() != 0) {
                InetAddress ip = hosts.get(at.getTarget());
                if (ip != null)
                    found.add(Address.of(ip.getAddress(), at.getPort()).toString());
            }
        return found;
    }

    private static void closeQuietly(@Nullable DatagramChannel channel) {
        try {
            if (channel != null) channel.close();
        } catch (IOException ignored) {
            // It is no longer needed.
        }
    }

    @Override
    public void close() {
        closeQuietly(listener);
        threads.forEach(Thread::interrupt);
    }
}
