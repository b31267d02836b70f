package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.serf.PushPullState;
import dev.grapevine.serf.SerfMessage;
import dev.grapevine.serf.TagCodec;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.PushPull.NodeState;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.memberlist.StreamDecoder.Outcome;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.msgpack.Bytes;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Inspects a Serf cluster by running a push/pull with an empty local state, so that each member sends its state but
 * learns of no new node.
 */
final class SerfInspector {
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final long MAX_RESPONSE_NANOS = 30_000_000_000L; // for a complete response
    private static final int MAX_QUERIED = 50; // per snapshot
    private static final String[] STATUS = {"alive", "suspect", "failed", "left"};

    private final WireSettings wire;
    private final Keyring keys;
    private final @Nullable SerfRttEstimator rttEstimator;

    /** Creates an inspector; {@code measureRtt} also fetches coordinates to estimate round-trip times. */
    SerfInspector(WireSettings wire, Keyring keys, boolean measureRtt) {
        this.wire = wire;
        this.keys = keys;
        this.rttEstimator = measureRtt ? new SerfRttEstimator(new PacketCodec(wire, newEncryptor())) : null;
    }

    /** Returns a new encryptor, since it is not thread-safe and members are queried concurrently. */
    private Encryptor newEncryptor() {
        return new Encryptor(keys, new SecureRandom());
    }

    /**
     * Queries the seed and then the members that it lists.
     *
     * @throws IOException if the seed does not respond; the message suggests a remedy
     */
    InspectionSnapshot snapshot(InetSocketAddress seed) throws IOException, InterruptedException {
        PushPull state = pushPull(seed);
        List<NodeState> nodes =
                state.nodes().stream().filter(SerfInspector::hasAddress).toList();
        List<NodeState> alive = nodes.stream().filter(node -> node.state() <= 1).toList();
        Map<String, InetSocketAddress> addresses = new TreeMap<>();
        for (NodeState node : alive) addresses.put(node.name(), address(node));
        Map<String, Double> millis = rttEstimator == null ? Map.of() : rttEstimator.estimate(seed, addresses);
        Set<String> left = new HashSet<>(serf(state).leftMembers());
        List<MemberInfo> members = new ArrayList<>();
        for (NodeState node : nodes)
            members.add(new MemberInfo(
                    node.name(),
                    format(address(node)),
                    status(node, left),
                    new TreeMap<>(TagCodec.decode(node.meta())),
                    millis.get(node.name())));
        members.sort(Comparator.comparing(MemberInfo::name));
        List<PushPullState.Slot> recent = new ArrayList<>(serf(state).events());
        recent.removeIf(slot -> slot == null || slot.events() == null);
        recent.sort(Comparator.comparing(PushPullState.Slot::lTime));
        boolean isConsul = ConsulPool.isConsul(members);
        List<ClusterEvent> events = new ArrayList<>();
        for (PushPullState.Slot slot : recent)
            for (PushPullState.BufferedEvent event : slot.events()) events.add(toEvent(slot.lTime(), event, isConsul));
        return new InspectionSnapshot(
                isConsul ? "Consul" : "Serf", format(seed), ClusterHealth.unknown("TODO"), members, views(alive, nodes), List.of(), events);
    }

    private static ClusterEvent toEvent(long lTime, PushPullState.BufferedEvent event, boolean isConsul) {
        Bytes payload = Objects.requireNonNullElse(event.payload(), Bytes.EMPTY);
        String evidence = "Lamport time " + lTime;
        ClusterEvent decoded = isConsul ? ConsulPool.decode(event.name(), payload, evidence) : null;
        return decoded != null ? decoded : ClusterEvent.userEvent("", event.name(), payload.asString(), evidence);
    }

    private List<MemberView> views(List<NodeState> members, List<NodeState> known) throws InterruptedException {
        List<NodeState> sample = new ArrayList<>(members);
        java.util.Collections.shuffle(sample);
        List<Future<MemberView>> pending = new ArrayList<>();
        List<MemberView> views = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (NodeState node : sample.subList(0, Math.min(MAX_QUERIED, sample.size())))
                pending.add(threads.submit(() -> view(node)));
            for (Future<MemberView> future : pending) views.add(future.get());
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        }
        views.sort(Comparator.comparing(view -> view.members().getFirst()));
        return MemberView.ofLists(views, known.stream().map(NodeState::name).toList());
    }

    private MemberView view(NodeState member) {
        try {
            PushPull state = pushPull(address(member));
            Set<String> left = new HashSet<>(serf(state).leftMembers());
            Map<String, String> listed = new TreeMap<>();
            for (NodeState node : state.nodes()) listed.put(node.name(), status(node, left));
            return MemberView.of(member.name(), listed);
        } catch (IOException | RuntimeException e) { // one bad response must not hide the others
            return MemberView.unreachable(member.name(), String.valueOf(e.getMessage()));
        }
    }

    private static String status(NodeState node, Set<String> left) {
        if (node.state() < 0 || node.state() >= STATUS.length) return "unknown";
        // Serf reports a dead member as left if it announced a leave.
        return node.state() == 2 && left.contains(node.name()) ? "left" : STATUS[(int) node.state()];
    }

    /** Returns whether the address is valid; members relay arbitrary bytes. */
    private static boolean hasAddress(NodeState node) {
        Bytes ip = node.addr();
        return ip != null && (ip.size() == 4 || ip.size() == 16);
    }

    private static InetSocketAddress address(NodeState node) throws IOException {
        Bytes ip = node.addr();
        return new InetSocketAddress(InetAddress.getByAddress(ip == null ? new byte[4] : ip.array()), node.port());
    }

    private static PushPullState serf(PushPull state) {
        return state.userState().size() > 0 && SerfMessage.decode(state.userState()) instanceof PushPullState serf
                ? serf
                : new PushPullState(0, 0, 0, Map.of(), List.of(), List.of());
    }

    private static String format(InetSocketAddress address) {
        return address.toString().replaceFirst("^.*/", "");
    }

    private PushPull pushPull(InetSocketAddress address) throws IOException {
        String member = format(address);
        try (Socket socket = new Socket()) {
            socket.connect(address, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            StreamCodec codec = new StreamCodec(wire, newEncryptor());
            Bytes request = codec.encode(new PushPull(false, List.of(), Bytes.EMPTY), true);
            socket.getOutputStream().write(request.array());
            StreamDecoder decoder = new StreamDecoder(codec, true);
            byte[] buffer = new byte[1 << 16];
            long start = System.nanoTime();
            while (true) {
                if (System.nanoTime() - start > MAX_RESPONSE_NANOS)
                    throw new IOException(member + " did not finish its response in time");
                int count = socket.getInputStream().read(buffer);
                if (count < 0)
                    throw new IOException(
                            member + " closed the connection: it is not a Serf agent, or its key or label differs");
                switch (decoder.feed(ByteBuffer.wrap(buffer, 0, count))) {
                    case Outcome.Complete(PushPull state) -> {
                        return state;
                    }
                    case Outcome.Complete(var other) ->
                        throw new IOException(member + " sent an unexpected response: " + other);
                    case Outcome.Invalid(String reason, String reply) ->
                        throw new IOException(
                                member + " sent an unreadable response (" + reason + "): see --key-file and --label");
                    case Outcome.More more -> {}
                }
            }
        } catch (ConnectException e) {
            throw new IOException("nothing listens at " + member, e);
        } catch (SocketTimeoutException e) {
            throw new IOException(member + " did not respond within " + TIMEOUT_MILLIS / 1000 + " s", e);
        }
    }
}
