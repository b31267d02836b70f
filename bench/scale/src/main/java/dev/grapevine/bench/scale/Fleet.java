package dev.grapevine.bench.scale;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.Topic;
import dev.grapevine.bench.scale.Workload.Part;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.ring.GroupView;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;

/** A simulated cluster whose members all run the same application, on the public API. */
@SuppressWarnings("FutureReturnValueIgnored") // the effects of writes are measured on the other members
final class Fleet implements AutoCloseable {
    private static final String NAME_PREFIX = "node-";
    private static final String RING = "jobs";
    /** The ring of {@link #group}. */
    private static final String GROUP_RING = GroupView.RING_PREFIX + RING;

    private final Workload workload;
    private final boolean hasPartialView;
    private final SimulatedCluster cluster;
    private final BitSet ready = new BitSet();
    private final BitSet critical = new BitSet(); // by member and service
    private final long[] generations;
    private final List<ObjIntConsumer<Grapevine>> startListeners = new ArrayList<>();
    private final List<IntConsumer> stopListeners = new ArrayList<>();

    /** Starts all members at once. No virtual time passes. */
    Fleet(int size, boolean hasPartialView, Workload workload, long seed) {
        this.workload = workload;
        this.hasPartialView = hasPartialView;
        generations = new long[size];
        cluster = SimulatedCluster.of(1, seed);
        cluster.settings(index -> {
            Grapevine.Builder builder = Grapevine.builder(nameOf(index)).tags(Map.of("zone", "zone-" + zoneOf(index)));
            return hasPartialView ? builder.partialView() : builder;
        });
        cluster.deploy(this::start);
        cluster.simulation().onEvent(new HeapGuard());
        while (cluster.size() < size) {
            HeapGuard.check();
            cluster.add();
        }
    }

    static String nameOf(int member) {
        return NAME_PREFIX + member;
    }

    static int indexOf(String name) {
        return Integer.parseInt(name, NAME_PREFIX.length(), name.length(), 10);
    }

    static int zoneOf(int member) {
        return member % Workload.ZONES;
    }

    private Grapevine start(Grapevine node) {
        int member = indexOf(node.name());
        generations[member] = node.member(node.name()).orElseThrow().generation();
        critical.clear(member * Workload.SERVICES_PER_MEMBER, (member + 1) * Workload.SERVICES_PER_MEMBER);
        if (workload.has(Part.SERVICES))
            for (int i = 0; i < Workload.SERVICES_PER_MEMBER; i++)
                node.services().register(service(member, i));
        if (workload.has(Part.RING)) {
            ring(member).onAssigned(keys -> {});
            ring(member).onRevoked(keys -> {});
        }
        node.initialSync(Duration.ofDays(1)).thenRun(() -> ready.set(member));
        for (ObjIntConsumer<Grapevine> listener : startListeners) listener.accept(node, member);
        return node;
    }

    /** Calls a listener with every process and its member's index, now and after each restart. */
    void onEachProcess(ObjIntConsumer<Grapevine> listener) {
        startListeners.add(listener);
        for (int member = 0; member < size(); member++) listener.accept(node(member), member);
    }

    /** Calls a listener just before a member's process ends. */
    void onStop(IntConsumer listener) {
        stopListeners.add(listener);
    }

    /** Runs the action once per interval, at a random point of it so that it does not keep step with any timer. */
    void schedule(int perMinute, Duration duration, Runnable action) {
        long count = Math.ceilDiv(perMinute * duration.toSeconds(), 60);
        for (long i = 0; i < count; i++) {
            long interval = duration.toNanos() / count;
            cluster.after(Duration.ofNanos(i * interval + cluster.random().nextLong(interval)), action);
        }
    }

    /** Kills a member, and starts it again without its state. */
    void restart(int member) {
        for (IntConsumer listener : stopListeners) listener.accept(member);
        ready.clear(member);
        cluster.restart(member);
    }

    /** Returns a service of a member as it was last registered. */
    Service service(int member, int index) {
        Health health = critical.get(member * Workload.SERVICES_PER_MEMBER + index) ? Health.CRITICAL : Health.PASSING;
        Service service = Service.named("svc-" + (member + index) % Workload.SERVICE_NAMES)
                .port(8000 + index);
        return health == Health.PASSING ? service : service.with(new Check("http", "HTTP", health, "timed out"));
    }

    /** Makes a passing service critical or the reverse, and returns it. */
    Service flipHealth(int member, int index) {
        critical.flip(member * Workload.SERVICES_PER_MEMBER + index);
        Service service = service(member, index);
        node(member).services().register(service);
        return service;
    }

    /** Returns the members that have finished their {@link Grapevine#initialSync}. */
    BitSet ready() {
        return ready;
    }

    /** Returns the generation with which a member's running process started. */
    long generation(int member) {
        return generations[member];
    }

    Grapevine node(int member) {
        return cluster.node(member);
    }

    Ring ring(int member) {
        return workload.quorum()
                ? node(member).ring(GROUP_RING, RingOptions.exclusive(size()))
                : node(member).ring(RING, RingOptions.DEFAULT);
    }

    Coordination group(int member) {
        return Coordination.open(node(member), RING, RingOptions.exclusive(size()));
    }

    Topic<byte[]> topic(int member) {
        return node(member).topic("events", Codec.BYTES);
    }

    LwwMap<String> map(int member) {
        return node(member).state().lwwMap("config", Codec.STRING);
    }

    /** Returns a few members that stand for all: a seed, one in the middle, and the last. */
    int[] samples() {
        return new int[] {0, size() / 2, size() - 1};
    }

    int size() {
        return generations.length;
    }

    boolean hasPartialView() {
        return hasPartialView;
    }

    Workload workload() {
        return workload;
    }

    SimulatedCluster cluster() {
        return cluster;
    }

    long nowNanos() {
        return cluster.simulation().nowNanos();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
