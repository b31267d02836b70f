package dev.grapevine.testkit;

import dev.grapevine.core.Address;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;

/** What the clusters of one run share: the simulation, its time, its hosts and the numbering of faults. */
final class VirtualNetwork {
    /** Hosts are numbered from 0, so addresses from here on are free. */
    private static final int FIRST_SPARE_ADDRESS = 1 << 23;

    /** The timeline keeps all faults, and this many of the latest notes: about a screen. */
    private static final int MAX_NOTES = 50;

    private record Entry(String text, boolean isNote) {}

    private final Simulation simulation;
    private final VirtualTime time;
    private final Map<Class<?>, Object> shared = new HashMap<>(); // never iterated
    private final Map<Path, VirtualDirectory> directories = new HashMap<>(); // never iterated
    private final SplittableGenerator random;
    private final List<VirtualHost> hosts = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();
    private final List<Entry> timeline = new ArrayList<>();
    private int notes;
    private final Set<Integer> without;
    private final List<Runnable> closeActions = new ArrayList<>();
    private int nextSpareAddress = FIRST_SPARE_ADDRESS;

    /** @param without the numbers of the faults that shrinking skips */
    VirtualNetwork(long seed, Set<Integer> without) {
        this.simulation = Simulation.of(seed);
        this.time = new VirtualTime(simulation);
        this.random = RandomGeneratorFactory.<SplittableGenerator>of("L64X128MixRandom")
                .create(~seed);
        this.without = Set.copyOf(without);
        simulation.onEvent(new Observer() {
            @Override
            public void handled(long atNanos, Host host) {
                VirtualDriver driver = hosts.get(host.index()).driver();
                if (driver != null) driver.handled();
            }
        });
    }

    Simulation simulation() {
        return simulation;
    }

    VirtualTime time() {
        return time;
    }

    VirtualHost addHost() {
        VirtualDisk disk = new VirtualDisk(simulation, time, directories);
        hosts.add(new VirtualHost(simulation, time, shared, disk, random.split()));
        return hosts.getLast();
    }

    /** Returns addresses that no host has had. */
    List<Address> spareAddresses(IpStack stack) {
        return stack.addresses(nextSpareAddress++);
    }

    /** Numbers a fault, and returns false if shrinking skips it. */
    boolean fault(String description) {
        int index = faults.size();
        boolean injected = !without.contains(index);
        faults.add("#" + index + " at " + seconds() + ": " + description + (injected ? "" : " (skipped)"));
        if (injected) timeline.add(new Entry(faults.getLast(), false));
        return injected;
    }

    void note(String description) {
        if (++notes > MAX_NOTES)
            timeline.remove(timeline.stream().filter(Entry::isNote).findFirst().orElseThrow());
        timeline.add(new Entry("   at " + seconds() + ": " + description, true));
    }

    List<String> timeline() {
        List<String> lines = new ArrayList<>();
        if (notes > MAX_NOTES)
            lines.add("   (without the first " + (notes - MAX_NOTES) + " events that are not faults)");
        for (Entry entry : timeline) lines.add(entry.text());
        return lines;
    }

    List<String> faults() {
        return faults;
    }

    String seconds() {
        return String.format(Locale.ROOT, "%.3f s", simulation.nowNanos() / 1e9);
    }

    void onClose(Runnable action) {
        closeActions.add(action);
    }

    void close() {
        if (time.isStuck()) return; // any thread that went on would run beside the one that is blocked
        closeActions.forEach(Runnable::run);
        time.close();
    }
}
