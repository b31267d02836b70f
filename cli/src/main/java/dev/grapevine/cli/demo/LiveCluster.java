package dev.grapevine.cli.demo;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.rumor.RumorMessage;
import dev.grapevine.sim.epidemic.LinkReliability;
import dev.grapevine.sim.epidemic.Summary;
import dev.grapevine.stack.NodeMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster of {@code demo --ui}: real nodes, a network that a visitor can damage, and what is seen of both. The
 * event loops report to it, so no method waits for a node while it holds this object's lock.
 */
final class LiveCluster implements AutoCloseable {
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(3);

    /**
     * One node.
     *
     * @param side 0 or 1; only a cut keeps the sides apart
     * @param packets all that it has sent, including those of the failure detector
     * @param suspectedBy the number of running nodes that suspect it
     * @param failedAt the number that have declared it failed
     * @param evidence for the first of those declarations
     */
    record Node(
            int side,
            boolean isKilled,
            long packets,
            int suspectedBy,
            int failedAt,
            @Nullable String evidence) {}

    /**
     * All that the page shows.
     *
     * @param millis since the cluster was started
     * @param joined the number of nodes that know all others
     * @param rumor the latest; null before the first
     */
    record View(
            long millis,
            String exchange,
            int fanout,
            double intervalMillis,
            double loss,
            boolean isCut,
            int joined,
            List<Node> nodes,
            RumorTrace.@Nullable View rumor,
            List<ShoppingCart.Version> cart) {}

    final GossipOptions options;

    private final long startNanos = System.nanoTime();
    private final LoopbackCluster sockets;
    private final RandomGenerator random;
    private final List<Grapevine> nodes = new CopyOnWriteArrayList<>();
    private final ShoppingCart cart;
    private final BitSet running = new BitSet();
    private final BitSet joined = new BitSet();
    private final long[] packets;
    private final @Nullable Status[][] statuses; // by observer, and then by subject
    private final @Nullable String[] evidence;
    private double loss;
    private boolean isCut;
    private @Nullable RumorTrace rumor;

    LiveCluster(GossipOptions options, double loss, long seed) throws IOException {
        this.options = options;
        this.loss = loss;
        sockets = new LoopbackCluster(options, seed);
        random = sockets.random.split();
        cart = new ShoppingCart(options.nodes());
        running.set(0, options.nodes());
        packets = new long[options.nodes()];
        statuses = new Status[options.nodes()][options.nodes()];
        evidence = new String[options.nodes()];
    }

    /** Starts the nodes, and waits until each knows all others. */
    void join() {
        for (int i = 0; i < options.nodes(); i++) {
            Observer observer = new Observer(i);
            nodes.add(sockets.start(
                    sockets.nextBuilder(),
                    environment -> environment.withMachine(node -> new TappedMachine((NodeMachine) node, observer))));
        }
        for (Grapevine node : nodes) node.awaitMembers(options.nodes(), JOIN_TIMEOUT);
    }

    synchronized boolean isRunning(int node) {
        return running.get(node);
    }

    /**
     * Sets the chance that a digest is lost. Those are the textbook's messages: one for a push, and two for a pull. If
     * the failure detector lost its packets too, its mistakes would be what the visitor measures.
     */
    synchronized void setLoss(double loss) {
        if (rumor != null && loss != this.loss) rumor.note("loss changed");
        this.loss = loss;
    }

    synchronized double loss() {
        return loss;
    }

    /** Cuts the network between the first half of the nodes and the second, or heals it. */
    synchronized void setCut(boolean isCut) {
        if (rumor != null && isCut) rumor.note("cut");
        this.isCut = isCut;
    }

    void kill(int node) {
        nodes.get(node).kill();
        synchronized (this) {
            running.clear(node);
            if (rumor != null) rumor.onKilled(node);
        }
    }

    void startRumor(int origin) {
        int peers;
        int reachable;
        synchronized (this) {
            reachable =
                    (int) running.stream().filter(node -> reaches(origin, node)).count();
            peers = (int) IntStream.range(0, options.nodes())
                    .filter(node -> reaches(origin, node) || statuses[origin][node] != Status.FAILED)
                    .count();
        }
        Summary theory = options.theory(peers, reachable, LinkReliability.withLoss(loss()));
        RumorTrace trace;
        synchronized (this) {
            rumor = trace = new RumorTrace(options, loss, origin, running, reachable, theory);
            if (isCut) trace.note("cut");
        }
        nodes.get(origin).gossip(Codec.STRING, trace.id).join();
    }

    /** Merges the siblings of the shopping cart at a node, and adds these items. */
    void write(int node, List<String> items) {
        ShoppingCart.write(nodes.get(node), items);
    }

    /** Returns the state now, with only those packets of the rumor {@code rumorId} that follow {@code afterPacket}. */
    synchronized View view(String rumorId, int afterPacket) {
        return new View(
                (System.nanoTime() - startNanos) / 1_000_000,
                options.exchangeName(),
                options.fanout(),
                options.interval().toNanos() / 1e6,
                loss,
                isCut,
                joined.cardinality(),
                IntStream.range(0, options.nodes()).mapToObj(this::describe).toList(),
                rumor == null ? null : rumor.view(rumor.id.equals(rumorId) ? afterPacket : 0),
                cart.versions(running::get));
    }

    private Node describe(int node) {
        int failedAt = count(node, Status.FAILED);
        if (failedAt == 0) evidence[node] = null;
        return new Node(
                side(node), !running.get(node), packets[node], count(node, Status.SUSPECT), failedAt, evidence[node]);
    }

    private int count(int node, Status status) {
        return (int) running.stream()
                .filter(observer -> statuses[observer][node] == status)
                .count();
    }

    private int side(int node) {
        return 2 * node < options.nodes() ? 0 : 1;
    }

    private boolean reaches(int from, int to) {
        return running.get(to) && (!isCut || side(from) == side(to));
    }

    @Override
    public void close() {
        sockets.close();
    }

    private final class Observer implements TappedMachine.Tap {
        private final int node;

        Observer(int node) {
            this.node = node;
        }

        @Override
        public boolean onPacket(Address address, List<RumorMessage> messages, boolean isRound) {
            Integer to = sockets.indexOf(address);
            synchronized (LiveCluster.this) {
                packets[node]++;
                if (to == null) return true; // a node that is still starting
                boolean mayBeLost = messages.stream().anyMatch(RumorMessage.Digest.class::isInstance);
                boolean arrives = reaches(node, to) && !(mayBeLost && random.nextDouble() < loss);
                if (rumor != null)
                    for (RumorMessage message : messages) rumor.onSent(node, to, message, isRound, !arrives);
                return arrives;
            }
        }

        @Override
        public void onEvent(Event event) {
            synchronized (LiveCluster.this) {
                if (event instanceof Rumor delivered && rumor != null) {
                    Integer from = sockets.indexOf(delivered.from());
                    if (from != null) rumor.onDelivered(node, from, delivered.payload());
                } else if (event instanceof MemberChanged change) {
                    Integer subject = sockets.indexOf(change.member().address());
                    if (subject == null) return;
                    statuses[node][subject] = change.member().status();
                    if (change.member().status() == Status.FAILED && evidence[subject] == null)
                        evidence[subject] =
                                "node-" + node + ": " + change.evidence().describe();
                }
            }
        }

        @Override
        public void afterInput(NodeMachine machine) {
            cart.observe(node, machine.state());
            if (machine.membership().liveMembers() < options.nodes()) return;
            synchronized (LiveCluster.this) {
                joined.set(node);
            }
        }
    }
}
