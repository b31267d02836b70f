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
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Asks members of a Serf cluster for their state. It compares states as members do every half minute, but with an empty
 * one of its own. So a member answers, and learns of nobody new.
 */
final class SerfTap {
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final long MOST_NANOS = 30_000_000_000L; // for a whole answer
    private static final int MOST_ASKED = 50; // at a time, of a large cluster
    private static final String[] STATUS = {"alive", "suspect", "failed", "left"};

    private final WireSettings wire;
    private final Keyring keys;
    private final @Nullable SerfDistances distances;

    /** @param measures whether to ask for the coordinates of members, which give their round trips */
    SerfTap(WireSettings wire, Keyring keys, boolean measures) {
        this.wire = wire;
        this.keys = keys;
        this.distances = measures ? new SerfDistances(new PacketCodec(wire, sealer())) : null;
    }

    /** A sealer serves one thread, and members are asked at the same time. */
    private Encryptor sealer() {
        return new Encryptor(keys, new SecureRandom());
    }

    /**
     * Asks the member at {@code first}, and then the others that it knows.
     *
     * @throws IOException if the first one does not answer; the message says what to do
     */
    InspectionSnapshot look(InetSocketAddress first) throws IOException, InterruptedException {
        PushPull state = ask(first);
        List<NodeState> nodes =
                state.nodes().stream().filter(SerfTap::hasAddress).toList();
        List<NodeState> alive = nodes.stream().filter(each -> each.state() <= 1).toList();
        Map<String, InetSocketAddress> addresses = new TreeMap<>();
        for (NodeState each : alive) addresses.put(each.name(), address(each));
        Map<String, Double> millis = distances == null ? Map.of() : distances.from(first, addresses);
        Set<String> left = new HashSet<>(serf(state).leftMembers());
        List<MemberInfo> members = new ArrayList<>();
        for (NodeState each : nodes)
            members.add(new MemberInfo(
                    each.name(),
                    text(address(each)),
                    status(each, left),
                    new TreeMap<>(TagCodec.decode(each.meta())),
                    millis.get(each.name())));
        members.sort(Comparator.comparing(MemberInfo::name));
        List<PushPullState.Slot> recent = new ArrayList<>(serf(state).events());
        recent.removeIf(slot -> slot == null || slot.events() == null);
        recent.sort(Comparator.comparing(PushPullState.Slot::lTime));
        List<ClusterEvent> events = new ArrayList<>();
        for (PushPullState.Slot slot : recent)
            for (PushPullState.BufferedEvent event : slot.events()) events.add(happened(slot.lTime(), event));
        return new InspectionSnapshot("Serf", text(first), members, views(alive, nodes), List.of(), events);
    }

    private static ClusterEvent happened(long logicalTime, PushPullState.BufferedEvent event) {
        Bytes payload = event.payload();
        return ClusterEvent.userEvent(
                "", event.name(), payload == null ? "" : payload.asString(), "logical time " + logicalTime);
    }

    private List<MemberView> views(List<NodeState> members, List<NodeState> known) throws InterruptedException {
        List<NodeState> some = new ArrayList<>(members);
        java.util.Collections.shuffle(some);
        List<Future<MemberView>> asked = new ArrayList<>();
        List<MemberView> views = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (NodeState each : some.subList(0, Math.min(MOST_ASKED, some.size())))
                asked.add(threads.submit(() -> view(each)));
            for (Future<MemberView> each : asked) views.add(each.get());
        } catch (ExecutionException fault) {
            throw new IllegalStateException(fault.getCause());
        }
        views.sort(Comparator.comparing(view -> view.members().getFirst()));
        return MemberView.ofLists(views, known.stream().map(NodeState::name).toList());
    }

    private MemberView view(NodeState member) {
        try {
            PushPull state = ask(address(member));
            Set<String> left = new HashSet<>(serf(state).leftMembers());
            Map<String, String> listed = new TreeMap<>();
            for (NodeState each : state.nodes()) listed.put(each.name(), status(each, left));
            return MemberView.of(member.name(), listed);
        } catch (IOException | RuntimeException silent) { // one odd answer hides no other
            return MemberView.unreachable(member.name(), String.valueOf(silent.getMessage()));
        }
    }

    private static String status(NodeState node, Set<String> left) {
        if (node.state() < 0 || node.state() >= STATUS.length) return "unknown";
        // Serf calls a dead member left if it had announced this.
        return node.state() == 2 && left.contains(node.name()) ? "left" : STATUS[(int) node.state()];
    }

    /** Members pass on any bytes as an address. */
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

    private static String text(InetSocketAddress address) {
        return address.toString().replaceFirst("^.*/", "");
    }

    private PushPull ask(InetSocketAddress address) throws IOException {
        String member = text(address);
        try (Socket socket = new Socket()) {
            socket.connect(address, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            StreamCodec codec = new StreamCodec(wire, sealer());
            Bytes question = codec.encode(new PushPull(false, List.of(), Bytes.EMPTY), true);
            socket.getOutputStream().write(question.array());
            StreamDecoder decoder = new StreamDecoder(codec, true);
            byte[] piece = new byte[1 << 16];
            long began = System.nanoTime();
            while (true) {
                if (System.nanoTime() - began > MOST_NANOS) throw new IOException(member + " does not come to an end");
                int count = socket.getInputStream().read(piece);
                if (count < 0)
                    throw new IOException(member + " hangs up: it is no Serf agent, or has another key or label");
                switch (decoder.feed(ByteBuffer.wrap(piece, 0, count))) {
                    case Outcome.Complete(PushPull state) -> {
                        return state;
                    }
                    case Outcome.Complete(var other) -> throw new IOException(member + " answers with " + other);
                    case Outcome.Invalid(String reason, String reply) ->
                        throw new IOException(
                                member + " cannot be understood (" + reason + "): see --key-file and --label");
                    case Outcome.More more -> {}
                }
            }
        } catch (ConnectException refused) {
            throw new IOException("nothing listens at " + member, refused);
        } catch (SocketTimeoutException silent) {
            throw new IOException(member + " does not answer within " + TIMEOUT_MILLIS / 1000 + " s", silent);
        }
    }
}
