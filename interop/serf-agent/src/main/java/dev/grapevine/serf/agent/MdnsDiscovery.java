package dev.grapevine.serf.agent;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.core.Address;
import dev.grapevine.runtime.HostName;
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
 * Discovers cluster members on the local network with mDNS, and responds to the queries of others. The service is
 * {@code _serf_<cluster>._tcp}, on the IP version of the agent's own address. Source: hashicorp/serf,
 * cmd/serf/command/agent/mdns.go, and RFC 6762.
 */
final class MdnsDiscovery implements AutoCloseable {
    private static final String GROUP = "224.0.0.251";
    private static final String GROUP6 = "ff02::fb";
    private static final int PORT = 5353;
    private static final long POLL_SECONDS = 60;
    private static final long PAUSE_SECONDS = 5;
    private static final int TTL_SECONDS = 120;
    private static final int RESPONSE_TIMEOUT_MILLIS = 1_000;
    private static final int MAX_PACKET_BYTES = 9_000;

    private final SerfAgent agent;
    private final boolean replay;
    private final Name service;
    private final Address local;
    private final Message answer;
    private final List<NetworkInterface> interfaces;
    private final DatagramChannel listener;
    private final BlockingQueue<InetSocketAddress> incomingQueries = new ArrayBlockingQueue<>(1);
    private final KnownAddresses known = new KnownAddresses(TimeUnit.SECONDS.toNanos(TTL_SECONDS));
    private final List<Thread> threads = new ArrayList<>();

    private MdnsDiscovery(
            SerfAgent agent,
            AgentConfig config,
            Address local,
            List<NetworkInterface> interfaces,
            DatagramChannel listener)
            throws IOException {
        this.agent = agent;
        this.replay = config.isEnabled("replay_on_join");
        this.local = local;
        this.interfaces = interfaces;
        this.listener = listener;
        this.service = service(config.string("discover"));
        String hostName = HostName.find().orElse("localhost").toLowerCase(Locale.ROOT);
        // Built now, so that an invalid DNS name is reported at startup.
        this.answer = answer(config.string("discover"), agent.node().name(), hostName, local);
    }

    static Name service(String cluster) throws TextParseException {
        return name("_serf_" + cluster + "._tcp.local.");
    }

    private static Name name(String name) throws TextParseException {
        return Name.fromString(new String(name.getBytes(UTF_8), ISO_8859_1)); // dnsjava treats each char as a byte
    }

    static Message question(int id, Name service) {
        Message question = new Message(id);
        question.addRecord(Record.newRecord(service, Type.PTR, DClass.IN), Section.QUESTION);
        return question;
    }

    /** Builds the response that advertises a member. */
    static Message answer(String cluster, String member, String hostName, Address address) throws IOException {
        Name service = service(cluster);
        Name instance = name(member + "." + service);
        Name host = name(hostName + ".");
        InetAddress ip = InetAddress.getByAddress(address.ip());
        Message answer = new Message(0);
        answer.getHeader().setFlag(Flags.QR);
        answer.getHeader().setFlag(Flags.AA);
        for (Record record : List.of(
                new PTRRecord(service, DClass.IN, TTL_SECONDS, instance),
                new SRVRecord(instance, DClass.IN, TTL_SECONDS, 10, 1, address.port(), host),
                address.ip().length == 4
                        ? new ARecord(host, DClass.IN, TTL_SECONDS, ip)
                        : new AAAARecord(host, DClass.IN, TTL_SECONDS, ip),
                new TXTRecord(instance, DClass.IN, TTL_SECONDS, "Serf '" + cluster + "' cluster")))
            answer.addRecord(record, Section.ANSWER);
        return answer;
    }

    /** Starts the responder and the poller, or returns null if discovery is not configured. */
    static @Nullable MdnsDiscovery start(AgentConfig config, SerfAgent agent) throws UserError {
        if (!config.has("discover")) return null;
        Address local = agent.node().address().address();
        String version = local.ip().length == 4 ? "4" : "6";
        DatagramChannel listener = null;
        try {
            if (config.isEnabled("mdns.disable_ipv" + version))
                throw new IOException("IPv" + version + " is disabled, but our address is " + local.host());
            String name = config.has("mdns.interface") ? config.string("mdns.interface") : config.string("interface");
            NetworkInterface configured = name.isEmpty() ? null : NetworkInterface.getByName(name);
            List<NetworkInterface> interfaces = configured == null ? candidates(local) : List.of(configured);
            if (interfaces.isEmpty()) throw new IOException("no network interface can multicast");
            listener = DatagramChannel.open(family(local));
            listener.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            if (listener.supportedOptions().contains(StandardSocketOptions.SO_REUSEPORT))
                listener.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            listener.bind(new InetSocketAddress(PORT));
            for (NetworkInterface nic : interfaces) listener.join(group(local), nic);
            if (interfaces.size() == 1)
                listener.setOption(StandardSocketOptions.IP_MULTICAST_IF, interfaces.getFirst());
            MdnsDiscovery discovery = new MdnsDiscovery(agent, config, local, interfaces, listener);
            discovery.threads.add(
                    Thread.ofPlatform().daemon().name("mdns-answers").start(discovery::answer));
            discovery.threads.add(Thread.ofPlatform().daemon().name("mdns-poll").start(discovery::poll));
            return discovery;
        } catch (IOException | RuntimeException e) {
            closeQuietly(listener);
            throw new UserError("Error starting mDNS listener: " + e.getMessage());
        }
    }

    private static List<NetworkInterface> candidates(Address local) throws IOException {
        NetworkInterface bound =
                local.isWildcard() ? null : NetworkInterface.getByInetAddress(InetAddress.getByAddress(local.ip()));
        if (bound != null) return List.of(bound);
        List<NetworkInterface> usable = new ArrayList<>();
        for (NetworkInterface nic : NetworkInterface.networkInterfaces().toList())
            if (nic.isUp()
                    && nic.supportsMulticast()
                    && nic.inetAddresses().anyMatch(ip -> ip.getAddress().length == local.ip().length)) usable.add(nic);
        return usable;
    }

    private static InetAddress group(Address local) throws UnknownHostException {
        return InetAddress.getByName(local.ip().length == 4 ? GROUP : GROUP6);
    }

    private static ProtocolFamily family(Address local) {
        return local.ip().length == 4 ? StandardProtocolFamily.INET : StandardProtocolFamily.INET6;
    }

    /** Responds to queries until closed. */
    private void answer() {
        ByteBuffer packet = ByteBuffer.allocate(MAX_PACKET_BYTES);
        while (listener.isOpen()) {
            try {
                packet.clear();
                InetSocketAddress from = (InetSocketAddress) listener.receive(packet);
                if (!isOnLink(from.getAddress())) continue;
                byte[] reply = replyTo(packet.flip());
                if (reply == null) continue;
                // The sender has probably just started. Querying back finds it even if our response is lost.
                if (!Address.of(from.getAddress().getAddress(), local.port()).equals(local))
                    incomingQueries.offer(from);
                // A query from another port gets a unicast response.
                boolean multicast = from.getPort() == PORT;
                listener.send(ByteBuffer.wrap(reply), multicast ? new InetSocketAddress(group(local), PORT) : from);
            } catch (java.nio.channels.ClosedChannelException e) {
                return;
            } catch (IOException e) {
                agent.log().debug("agent.mdns: " + e.getMessage());
            }
        }
    }

    /** Returns whether the sender is on the local link; other senders are ignored (RFC 6762, section 11). */
    private boolean isOnLink(InetAddress from) {
        return from.isLoopbackAddress()
                || from.isLinkLocalAddress()
                || interfaces.stream()
                        .flatMap(nic -> nic.getInterfaceAddresses().stream())
                        .anyMatch(nic -> isInSubnet(
                                from.getAddress(), nic.getAddress().getAddress(), nic.getNetworkPrefixLength()));
    }

    /** Returns whether two addresses share a prefix of {@code bits} bits. */
    static boolean isInSubnet(byte[] ip, byte[] other, int bits) {
        int hostBits = 8 * ip.length - bits;
        return ip.length == other.length
                && new BigInteger(1, ip).shiftRight(hostBits).equals(new BigInteger(1, other).shiftRight(hostBits));
    }

    private byte @Nullable [] replyTo(ByteBuffer packet) {
        Message query = read(packet);
        if (query == null || query.getHeader().getFlag(Flags.QR)) return null;
        for (Record question : query.getSection(Section.QUESTION))
            for (Record record : answer.getSection(Section.ANSWER))
                if (record.getName().equals(question.getName())) {
                    answer.getHeader().setID(query.getHeader().getID());
                    return answer.toWire();
                }
        return null;
    }

    /** Parses a packet; returns null unless it is a valid query or response. */
    static @Nullable Message read(ByteBuffer packet) {
        try {
            Message message = new Message(packet.slice());
            return message.getHeader().getOpcode() == Opcode.QUERY ? message : null;
        } catch (IOException | RuntimeException e) {
            return null;
        }
    }

    /** Queries at startup, every minute, and (rate-limited) whenever another node queries; joins any new members. */
    private void poll() {
        try {
            while (listener.isOpen()) {
                List<String> found = query();
                known.expire(System.nanoTime()); // after the query, so that one lost response does not count
                join(found);
                TimeUnit.SECONDS.sleep(PAUSE_SECONDS);
                incomingQueries.poll(POLL_SECONDS - PAUSE_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void join(List<String> found) {
        if (found.isEmpty()) return;
        try {
            int reached = agent.join(found, replay);
            if (reached > 0) agent.log().info("agent.mdns: Joined " + reached + " hosts");
        } catch (UserError e) {
            agent.log().error("agent.mdns: Failed to join: " + e.reason());
            // Allow a retry; Serf never tries these addresses again.
            found.forEach(known::remove);
        }
    }

    /** Queries on every interface and returns the new addresses that responded, except the local one. */
    private List<String> query() {
        List<String> discovered = new ArrayList<>();
        for (NetworkInterface nic : interfaces) {
            try (DatagramChannel channel = DatagramChannel.open(family(local))) {
                channel.setOption(StandardSocketOptions.IP_MULTICAST_IF, nic);
                channel.bind(new InetSocketAddress(0));
                int id = ThreadLocalRandom.current().nextInt(1, 1 << 16);
                ByteBuffer question = ByteBuffer.wrap(question(id, service).toWire());
                channel.send(question, new InetSocketAddress(group(local), PORT));
                collect(channel, discovered);
            } catch (java.nio.channels.ClosedChannelException e) {
                return discovered;
            } catch (IOException e) {
                agent.log().error("agent.mdns: Failed to poll for new hosts: " + e.getMessage());
            }
        }
        return discovered;
    }

    private void collect(DatagramChannel channel, List<String> discovered) throws IOException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RESPONSE_TIMEOUT_MILLIS);
        byte[] buffer = new byte[MAX_PACKET_BYTES];
        java.net.DatagramPacket packet = new java.net.DatagramPacket(buffer, buffer.length);
        for (long remaining; (remaining = end - System.nanoTime()) > 0; ) {
            channel.socket().setSoTimeout((int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(remaining)));
            try {
                packet.setLength(buffer.length);
                channel.socket().receive(packet);
            } catch (SocketTimeoutException e) {
                return;
            }
            for (String address : addresses(ByteBuffer.wrap(buffer, 0, packet.getLength()), service))
                if (!address.equals(local.toString()) && known.onResponse(address, System.nanoTime()))
                    discovered.add(address);
        }
    }

    /** Returns the {@code ip:port} of each service instance in a response; empty if it is malformed. */
    static List<String> addresses(ByteBuffer packet, Name service) {
        Message answer = read(packet);
        if (answer == null) return List.of();
        Set<Name> instances = new HashSet<>();
        Map<Name, InetAddress> hosts = new HashMap<>();
        List<Record> records = new ArrayList<>(answer.getSection(Section.ANSWER));
        records.addAll(answer.getSection(Section.ADDITIONAL));
        for (Record record : records)
            switch (record) {
                case PTRRecord pointer when pointer.getName().equals(service) -> instances.add(pointer.getTarget());
                case ARecord host -> hosts.put(host.getName(), host.getAddress());
                case AAAARecord host -> hosts.put(host.getName(), host.getAddress());
                default -> {}
            }
        List<String> found = new ArrayList<>();
        for (Record record : records)
            if (record instanceof SRVRecord srv && instances.contains(srv.getName()) && srv.getPort() != 0) {
                InetAddress ip = hosts.get(srv.getTarget());
                if (ip != null)
                    found.add(Address.of(ip.getAddress(), srv.getPort()).toString());
            }
        return found;
    }

    private static void closeQuietly(@Nullable DatagramChannel channel) {
        try {
            if (channel != null) channel.close();
        } catch (IOException ignored) {
            // nothing to do if closing fails
        }
    }

    @Override
    public void close() {
        closeQuietly(listener);
        threads.forEach(Thread::interrupt);
    }
}
