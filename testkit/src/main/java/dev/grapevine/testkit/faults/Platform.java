package dev.grapevine.testkit.faults;

import dev.grapevine.Arbiter;
import dev.grapevine.SeedProvider;
import dev.grapevine.core.Address;
import dev.grapevine.sim.IpStack;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** What the pods depend on outside their cluster: the list of pods, and the store of the arbiter. */
final class Platform implements SeedProvider {
    /** A row of a table of seeds lasts for three polls. */
    static final double ROW_SECONDS = 15;

    final RemoteService seeds;
    final RemoteService arbiter;

    /** The addresses that are listed although nothing runs there, once for each reason. */
    final List<Address> stuck = new ArrayList<>();

    private final Cluster cluster;
    private final Map<String, String> records = new HashMap<>();
    private final Map<String, String> otherRecords = new HashMap<>();

    Platform(Cluster cluster) {
        this.cluster = cluster;
        seeds = new RemoteService(cluster, "seeds");
        arbiter = new RemoteService(cluster, "arbiter");
    }

    /** Returns the arbiter as the pod on a host reaches it. A misconfigured pod has one of its own. */
    Arbiter arbiterFor(int host, boolean isOther) {
        Map<String, String> rows = isOther ? otherRecords : records;
        return new Arbiter() {
            @Override
            public Optional<String> read(String key) throws IOException {
                return arbiter.call(host, false, () -> Optional.ofNullable(rows.get(key)));
            }

            @Override
            public boolean compareAndSet(String key, @Nullable String expected, String value) throws IOException {
                return arbiter.call(
                        host,
                        true,
                        () -> expected == null
                                ? rows.putIfAbsent(key, value) == null
                                : rows.replace(key, expected, value));
            }

            @Override
            public String toString() {
                return "of the platform";
            }
        };
    }

    /** Drops the rows of processes that cannot renew them for so long, if the seeds are in a database. */
    void expireRows(BitSet hosts, double seconds) {
        if (!cluster.setup.has(Option.DATABASE_SEEDS) || seconds <= ROW_SECONDS) return;
        cluster.inBackground(() -> {
            cluster.sleep(ROW_SECONDS);
            cluster.begin(
                    Disturbance.Cause.UNLISTED_PODS,
                    hosts,
                    "their rows in the table of seeds expire",
                    seconds - ROW_SECONDS);
        });
    }

    @Override
    public List<String> seeds(Context node) throws IOException {
        return list(node).seeds();
    }

    @Override
    public Listing list(Context node) throws IOException {
        Instance caller = cluster.history.running().stream()
                .filter(instance -> instance.name().equals(node.name()))
                .findAny()
                .orElseThrow(() -> new IOException("no such pod"));
        return seeds.call(caller.pod().host(), false, this::listing);
    }

    private Listing listing() {
        List<Instance> listed = cluster.history.running().stream()
                .filter(instance -> instance.remaining(Disturbance.Cause.UNLISTED_PODS) == 0)
                .toList();
        Stream<Address> all = Stream.concat(listed.stream().map(this::address), stuck.stream());
        if (!cluster.setup.hasFullListing()) return new Listing(texts(all), List.of(), Coverage.SOME_MEMBERS);
        Stream<Address> ready = listed.stream()
                .filter(instance -> instance.isReady() && instance.stoppedAt() == History.NEVER)
                .map(this::address);
        return new Listing(texts(all), texts(ready), Coverage.ALL_MEMBERS);
    }

    /** Returns an address of the family that all hosts have. */
    Address address(Instance instance) {
        List<Address> addresses = cluster.host(instance).addresses();
        return cluster.topology.stack(1) == IpStack.IPV6
                ? addresses.stream().filter(Address::v6).findAny().orElseThrow()
                : addresses.getFirst();
    }

    private static List<String> texts(Stream<Address> addresses) {
        return addresses.map(Address::toString).distinct().toList();
    }

    @Override
    public Duration pollInterval() {
        return Duration.ofSeconds(cluster.setup.has(Option.DATABASE_SEEDS) ? 5 : 10);
    }

    @Override
    public String toString() {
        return "of the platform";
    }
}
