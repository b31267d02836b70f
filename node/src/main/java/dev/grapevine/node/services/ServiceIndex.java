package dev.grapevine.node.services;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Meters;
import dev.grapevine.Metric;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Which instances a service has. It holds only their owners and ids: the registrations stay in the node state, which is
 * several times smaller than their objects. Thread-safe.
 */
final class ServiceIndex {
    /** An instance, and its spelling of the service's name. */
    record Ref(String name, String owner, String id) {}

    /** Parallel lists, sorted by owner and id. */
    private record Instances(String name, List<String> owners, List<String> ids) {
        /** Returns what {@link java.util.Collections#binarySearch} would. */
        int search(Ref ref) {
            int low = 0;
            for (int high = owners.size(); low < high; ) {
                int middle = (low + high) >>> 1;
                int order = owners.get(middle).compareTo(ref.owner);
                if (order == 0) order = ids.get(middle).compareTo(ref.id);
                if (order == 0) return middle;
                if (order < 0) low = middle + 1;
                else high = middle;
            }
            return -low - 1;
        }
    }

    // By name in any case, with one element per spelling.
    private final Map<String, List<Instances>> byName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private final Map<String, Instances> bySpelling = new HashMap<>();

    /** Adds an instance. Returns whether it is new. */
    synchronized boolean add(Ref ref) {
        Instances instances = bySpelling.get(ref.name);
        if (instances == null) {
            instances = new Instances(ref.name, new ArrayList<>(1), new ArrayList<>(1));
            byName.computeIfAbsent(ref.name, name -> new ArrayList<>(1)).add(instances);
            bySpelling.put(ref.name, instances);
        }
        int found = instances.search(ref);
        if (found >= 0) return false;
        instances.owners.add(-found - 1, ref.owner);
        instances.ids.add(
                -found - 1, ref.id.equals(ref.name) ? instances.name : ref.id); // the default id takes no memory
        return true;
    }

    /** Removes an instance. Returns whether it was there. */
    synchronized boolean remove(Ref ref) {
        Instances instances = bySpelling.get(ref.name);
        int found = instances == null ? -1 : instances.search(ref);
        if (instances == null || found < 0) return false;
        instances.owners.remove(found);
        instances.ids.remove(found);
        if (!instances.owners.isEmpty()) return true;
        bySpelling.remove(ref.name);
        List<Instances> spellings = Objects.requireNonNull(byName.get(ref.name));
        spellings.removeIf(spelling -> spelling.owners.isEmpty());
        if (spellings.isEmpty()) byName.remove(ref.name);
        return true;
    }

    synchronized boolean contains(Ref ref) {
        Instances instances = bySpelling.get(ref.name);
        return instances != null && instances.search(ref) >= 0;
    }

    /** Returns the instances of a name in any case, sorted by owner and id. */
    synchronized List<Ref> find(String name) {
        List<Ref> found = new ArrayList<>();
        List<Instances> spellings = byName.getOrDefault(name, List.of());
        for (Instances instances : spellings)
            for (int i = 0; i < instances.owners.size(); i++)
                found.add(new Ref(instances.name, instances.owners.get(i), instances.ids.get(i)));
        if (spellings.size() > 1) found.sort(Comparator.comparing(Ref::owner).thenComparing(Ref::id));
        return found;
    }

    /** Returns all names in each spelling, ascending. */
    synchronized Set<String> names() {
        Set<String> names = new TreeSet<>();
        for (List<Instances> spellings : byName.values())
            for (Instances instances : spellings) names.add(instances.name);
        return names;
    }

    /** Returns the members that have an instance with one of these names. */
    synchronized Set<String> owners(Predicate<String> names) {
        Set<String> owners = new HashSet<>();
        for (Instances instances : bySpelling.values()) if (names.test(instances.name)) owners.addAll(instances.owners);
        return owners;
    }

    synchronized void addMetrics(List<Meters.Sample> samples) {
        for (List<Instances> spellings : byName.values())
            for (Instances instances : spellings)
                samples.add(sample(Metric.SERVICE_INSTANCES, instances.owners.size(), instances.name));
    }
}
