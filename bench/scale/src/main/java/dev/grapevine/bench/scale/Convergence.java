package dev.grapevine.bench.scale;

import dev.grapevine.Ring;
import dev.grapevine.Service;
import dev.grapevine.bench.scale.SpreadMeter.Update;
import dev.grapevine.bench.scale.Workload.Part;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Follows a fleet from now until all members agree on everything. */
final class Convergence {
    /** How long it is awaited. */
    static final Duration LIMIT = Duration.ofMinutes(3);

    private static final long PROBE_INTERVAL_NANOS = 1_000_000_000;
    private static final List<String> RING_KEYS = List.of("a", "b", "c");

    /** A condition on all members. It asks the one that failed last time first, so most samples ask only one. */
    private final class OnAll implements BooleanSupplier {
        private final IntPredicate condition;
        private int next;

        OnAll(IntPredicate condition) {
            this.condition = condition;
        }

        @Override
        public boolean getAsBoolean() {
            for (int i = 0; i < fleet.size(); i++, next = (next + 1) % fleet.size())
                if (!condition.test(next)) return false;
            return true;
        }
    }

    private final Fleet fleet;
    private final Messages messages;
    private final long startNanos;
    private final Map<String, BooleanSupplier> parts = new LinkedHashMap<>();
    private final Map<String, @Nullable Double> secondsByPart = new LinkedHashMap<>();
    private final List<Update> probes = new ArrayList<>();
    private long probeNanos;
    private @Nullable Double seconds;

    Convergence(Fleet fleet, Messages messages) {
        this.fleet = fleet;
        this.messages = messages;
        startNanos = fleet.nowNanos();
        Workload workload = fleet.workload();
        if (fleet.hasPartialView()) add("membership", new OnAll(this::hasNeighbor));
        else add("membership", new OnAll(this::countsAll), new OnAll(this::listsRunningProcesses));
        if (workload.has(Part.SERVICES)) add("services", new OnAll(this::hasSameState), this::samplesListAllServices);
        if (workload.has(Part.MAP)) add("map", new OnAll(this::hasSameMap));
        if (workload.has(Part.RING)) add("ring", new OnAll(this::hasStableRing), new OnAll(this::agreesOnOwners));
        if (workload.has(Part.TOPIC)) add("topic", () -> probes.stream().anyMatch(Update::isComplete));
    }

    /** @param conditions the cheapest first */
    private void add(String part, BooleanSupplier... conditions) {
        parts.put(part, () -> List.of(conditions).stream().allMatch(BooleanSupplier::getAsBoolean));
        secondsByPart.put(part, null);
    }

    /** Takes a sample, and returns whether all parts agree. */
    boolean sample() {
        double elapsed = Numbers.round((fleet.nowNanos() - startNanos) / 1e9);
        if (parts.containsKey("topic") && secondsByPart.get("topic") == null) probeTopic();
        parts.forEach((part, agrees) -> {
            if (secondsByPart.get(part) == null && agrees.getAsBoolean()) secondsByPart.put(part, elapsed);
        });
        if (secondsByPart.containsValue(null)) return false;
        // A part that agreed earlier may no longer do so.
        if (!parts.values().stream().allMatch(BooleanSupplier::getAsBoolean)) return false;
        seconds = elapsed;
        return true;
    }

    Measurement.Recovery result(int falseFailures) {
        return new Measurement.Recovery(seconds, secondsByPart, falseFailures);
    }

    /** The topic has recovered once a new message reaches every member. */
    private void probeTopic() {
        if (fleet.nowNanos() < probeNanos) return;
        probeNanos = fleet.nowNanos() + PROBE_INTERVAL_NANOS;
        BitSet all = new BitSet();
        all.set(0, fleet.size());
        probes.add(new SpreadMeter(fleet::nowNanos).begin(all));
        messages.publish(probes.getLast());
    }

    private boolean hasNeighbor(int member) {
        return fleet.node(member).liveMembers() > 1;
    }

    private boolean countsAll(int member) {
        return fleet.node(member).liveMembers() == fleet.size();
    }

    private boolean listsRunningProcesses(int member) {
        for (Member other : fleet.node(member).members())
            if (other.generation() < fleet.generation(Fleet.indexOf(other.name()))) return false;
        return true;
    }

    private boolean hasSameState(int member) {
        return fleet.node(member).state().status().digest()
                == fleet.node(0).state().status().digest();
    }

    /** With equal digests, what these members list is what all have. */
    private boolean samplesListAllServices() {
        for (int member : fleet.samples())
            for (int owner = 0; owner < fleet.size(); owner++) {
                List<Service> listed = fleet.node(member).services().of(Fleet.nameOf(owner));
                for (int i = 0; i < Workload.SERVICES_PER_MEMBER; i++)
                    if (!listed.contains(fleet.service(owner, i))) return false;
            }
        return true;
    }

    private boolean hasSameMap(int member) {
        return IntStream.range(0, Workload.MAP_KEYS)
                .mapToObj(i -> "key-" + i)
                .allMatch(key -> fleet.map(member).get(key).equals(fleet.map(0).get(key)));
    }

    private boolean hasStableRing(int member) {
        Ring ring = fleet.ring(member);
        return ring.isStable() && ring.size().orElse(0) == fleet.size();
    }

    private boolean agreesOnOwners(int member) {
        Ring ring = fleet.ring(member);
        for (String key : RING_KEYS) {
            String owner = fleet.ring(0).owner(key).orElse("");
            if (!ring.owners(key, 1).equals(List.of(owner)) || ring.owns(key) != owner.equals(Fleet.nameOf(member)))
                return false;
        }
        return true;
    }
}
