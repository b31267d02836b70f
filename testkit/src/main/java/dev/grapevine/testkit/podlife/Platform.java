package dev.grapevine.testkit.podlife;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Partition;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The machines, their kubelets and the API server's list of pods, with the default times of Kubernetes. */
final class Platform implements SeedProvider {
    static final int ZONES = 3;
    private static final int MAX_HOSTS = 1_024;
    private static final double GRACE_SECONDS = 30;
    private static final double NOT_READY_SECONDS = 40;
    private static final double EVICTION_SECONDS = NOT_READY_SECONDS + 300;

    final SimulatedCluster cluster;
    final RandomGenerator random;
    final List<Worker> workers = new ArrayList<>();
    final List<Pod> pods = new ArrayList<>();
    final InMemoryArbiter arbiter = new InMemoryArbiter();
    int arbiterOutages;
    int apiOutages;
    private final Function<Pod, Grapevine.Builder> settings;
    private final BiConsumer<Pod, Boolean> beforeExit;
    private final int[] networks = new int[MAX_HOSTS]; // by host; only those in the same one are connected
    private final List<Integer> freeHosts = new ArrayList<>();
    private @Nullable Pod booting;
    private int starts;
    private int addresses;

    /** @param beforeExit is told whether the process may take data with it */
    Platform(
            SimulatedCluster cluster,
            int replicas,
            Function<Pod, Grapevine.Builder> settings,
            BiConsumer<Pod, Boolean> beforeExit) {
        this.cluster = cluster;
        this.settings = settings;
        this.beforeExit = beforeExit;
        random = cluster.simulation().random().split();
        for (int i = 0; i < Math.max(ZONES, replicas / 2); i++)
            workers.add(new Worker("worker-" + i, "zone-" + i % ZONES));
        cluster.simulation().network().partition(new Partition.Groups(networks));
        cluster.settings(this::builder);
        cluster.seedProvider(this);
        cluster.powerOff(0);
    }

    private Grapevine.Builder builder(int host) {
        return booting == null ? Grapevine.builder("unused") : settings.apply(booting);
    }

    /** Runs this in each process before it joins. */
    void onStart(Consumer<Grapevine> action) {
        cluster.deploy(node -> {
            if (booting != null) action.accept(node);
            return true;
        });
    }

    double now() {
        return cluster.simulation().nowNanos() / 1e9;
    }

    int starts() {
        return starts;
    }

    <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    List<Pod> pods(Predicate<Pod> filter) {
        return pods.stream().filter(filter).toList();
    }

    List<Grapevine> nodes() {
        return pods.stream().filter(pod -> pod.node != null).map(Pod::node).toList();
    }

    boolean reachesArbiter(Pod pod) {
        return arbiterOutages == 0 && (pod.worker.partitions == 0 || pod.worker.keepsArbiter);
    }

    /** Schedules a pod, if some machine can take it. Half of the pods get an address that another has had. */
    void create(String name, int ordinal, Pod.Revision revision) {
        List<Worker> usable = workers.stream()
                .filter(worker -> worker.reachesApi() && worker.cordons == 0)
                .toList();
        if (usable.isEmpty()) return;
        if (freeHosts.isEmpty()) {
            cluster.add();
            cluster.powerOff(cluster.size() - 1);
            freeHosts.add(cluster.size() - 1);
        }
        Pod pod = new Pod(name, ordinal, freeHosts.remove(random.nextInt(freeHosts.size())), any(usable), revision);
        if (random.nextBoolean())
            cluster.simulation().move(cluster.host(pod.host), IpStack.IPV4.addresses(MAX_HOSTS + addresses++));
        pod.startSeconds = now() + random.nextDouble(1, 5);
        pods.add(pod);
    }

    /** Does what the kubelets and the node controller would have done by now. */
    void tick() {
        for (Worker worker : workers) if (worker.reachesApi()) worker.lastReportSeconds = now();
        for (Pod pod : List.copyOf(pods)) {
            networks[pod.host] =
                    Math.min(1, pod.worker.partitions) + (pod.revision.defect() == Pod.Defect.BLOCKED_PORT ? 2 : 0);
            double silentSeconds = now() - pod.worker.lastReportSeconds;
            if (pod.worker.reachesApi()) pod.isReportedReady = pod.isReady();
            else if (silentSeconds > NOT_READY_SECONDS) pod.isReportedReady = false;
            if (silentSeconds > EVICTION_SECONDS) pod.isTerminating = true;
            if (pod.isTerminating && !pod.worker.reachesApi()) pod.mayLoseData = true;
            runKubelet(pod);
        }
    }

    private void runKubelet(Pod pod) {
        if (pod.worker.powerFailures > 0) {
            kill(pod);
            if (pod.isForceDeleted) remove(pod);
        } else if (pod.isTerminating && (pod.worker.reachesApi() || pod.wasSignaled())) terminate(pod);
        else if (pod.node == null && now() >= pod.startSeconds) start(pod);
        else if (pod.isCrashing && random.nextInt(8) == 0) kill(pod);
    }

    private void start(Pod pod) {
        booting = pod;
        pod.hasStarted = true;
        pod.node = cluster.start(pod.host);
        booting = null;
        starts++;
        awaitSync(pod, pod.node());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failure is retried
    private static void awaitSync(Pod pod, Grapevine node) {
        node.initialSync().whenComplete((done, error) -> {
            if (error == null) pod.isSynced = true;
            else if (error instanceof ClusterTimeoutException || error.getCause() instanceof ClusterTimeoutException)
                awaitSync(pod, node);
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the process exits in any case
    private void terminate(Pod pod) {
        if (pod.node == null) remove(pod);
        else if (now() - pod.signalSeconds > GRACE_SECONDS) kill(pod);
        else if (!pod.wasSignaled()) {
            pod.signalSeconds = now();
            pod.node().leave().whenComplete((result, error) -> exit(pod, pod.mayLoseData));
        }
    }

    private void remove(Pod pod) {
        pods.remove(pod);

        freeHosts.add(pod.host);
    }

    /** Kills the pod's process, if it has one. The container restarts in place, with backoff. */
    void kill(Pod pod) {
        if (pod.node == null) return;
        exit(pod, true);
        pod.startSeconds =
                now() + (pod.restarts == 0 ? random.nextDouble(1, 5) : Math.min(300, 5 * Math.pow(2, pod.restarts)));
        pod.restarts++;
    }

    private void exit(Pod pod, boolean mayLoseData) {
        if (pod.node == null) return;
        beforeExit.accept(pod, mayLoseData);
        pod.node = null;
        pod.isSynced = false;
        pod.isPaused = false;
        // The address of a deleted pod is silent, whereas one whose container is down refuses connections.
        if (pod.worker.powerFailures > 0 || pod.isTerminating) cluster.powerOff(pod.host);
        else cluster.crash(pod.host);
    }

    @Override
    public List<String> seeds(Context node) throws IOException {
        return list(node).seeds();
    }

    @Override
    public Listing list(Context node) throws IOException {
        if (apiOutages > 0 || pods.stream().anyMatch(pod -> pod.name.equals(node.name()) && !pod.worker.reachesApi()))
            throw new IOException("the API server is unreachable");
        return new Listing(
                addresses(pod -> pod.hasStarted), addresses(pod -> pod.isReportedReady), Coverage.ALL_MEMBERS);
    }

    private List<String> addresses(Predicate<Pod> filter) {
        return pods.stream()
                .filter(pod -> !pod.isForceDeleted && filter.test(pod))
                .map(pod -> cluster.host(pod.host).address().toString())
                .toList();
    }

    @Override
    public String toString() {
        return "of the simulated platform";
    }
}
