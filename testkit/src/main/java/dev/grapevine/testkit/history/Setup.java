package dev.grapevine.testkit.history;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.core.Limit;
import dev.grapevine.state.StateSettings;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * What stays the same throughout one history.
 *
 * @param members the number of members at the start
 * @param workloads their names
 * @param limits the internal limits that are shrunk, with their values
 */
public record Setup(long seed, int members, List<String> workloads, Set<Option> options, Map<Limit, Integer> limits) {
    /** A trait of the cluster, its network or its load. Its details derive from the seed. */
    public enum Option {
        /** Members have data directories. */
        DISKS,
        /** Members are in two to four zones. */
        ZONES,
        /** Pods share two or three machines. */
        SHARED_MACHINES,
        /** Some members belong to another service, and open no rings. */
        BYSTANDERS,
        /** The first members start within ten seconds, and not at once. */
        STAGGERED_START,
        /** Before the first fault, some processes have written and ended. */
        AGED,
        /** Each pod gets an address that was not used before. */
        NEW_ADDRESSES,
        /** Pods of another application get the addresses of dead members. */
        ADDRESS_REUSE,
        /** Seeds come from a complete list of pods, and not from DNS. */
        KUBERNETES,
        /** Seeds come from a table whose rows expire unless their members renew them. */
        DATABASE_SEEDS,
        /** The seed provider only lists addresses, and says neither which pods are ready nor that it has all. */
        PLAIN_LISTING,
        /** The cold start timeout is 90 s instead of 20 s. */
        LONG_COLD_START,
        /** Failed members are reaped after 5 to 40 s. */
        EARLY_REAPING,
        /** Members merge after they were apart for 10 to 120 s, instead of four days. */
        SHORT_SEPARATION,
        /** Members have an arbiter. */
        ARBITER,
        /** Rings stop when their arbiter is down. */
        SHORT_GRACE_PERIOD,
        NO_RING_SIZE,
        /** Rings expect three members, however many there are. */
        THREE_VOTERS,
        /** The workload {@code rings} opens only its exclusive ring, which costs half as much. */
        ONE_RING,
        /** Packets are encrypted with a shared key. */
        ENCRYPTION_KEY,
        /** Members use mutual TLS. */
        TLS,
        /** Members open no UDP socket. */
        TCP_ONLY,
        /** Hosts have IPv6, or both families. */
        IPV6,
        /** A firewall drops the UDP of some hosts. */
        UDP_DROPPED,
        /** A firewall drops the TCP of some hosts. */
        TCP_DROPPED,
        /** A firewall resets the TCP of some hosts. */
        TCP_REJECTED,
        /** The network copies a tenth of the datagrams, and delays a few by up to 0.3 s. */
        REORDERING,
        /** Some hosts have an MTU of 1,280 bytes. */
        SMALL_MTU,
        /** Some hosts are behind a TCP proxy. */
        SIDECARS,
        /** Some hosts are behind a port mapping. */
        PORT_MAPPINGS,
        /** After the last fault, two hosts lose the path between them for good. */
        DISCONNECTED_PAIR,
        /** Probes, suspicions, gossip rounds and leases take from half to twice their default times. */
        CUSTOM_TIMES,
        /** The fanout, the gossip mode, the packet size and the fsync interval are random. */
        CUSTOM_GOSSIP,
        /** State replicates at 64 KiB a second, so that small transfers take seconds. */
        SLOW_REPLICATION,
        /** Some values and messages take up to 150 kB. */
        LARGE_VALUES,
        /** The state is too large for a heap of 64 MiB. */
        LARGE_STATE,
        /** Topics retain at most 2 MiB. */
        SMALL_TOPIC_BUFFER,
        /** Workloads make hundreds or thousands of calls at once. */
        BURSTS,
        /** Workloads make an eighth of their usual steps. */
        LIGHT_LOAD,
        /** Writes, deletes and messages go on until the very end. */
        ENDLESS_LOAD,
        /** Heap and traffic are measured after a quiet night, before and after the faults. */
        QUIET_NIGHTS,
        /** The processes are real, so no workload sees another's node, and no short time is promised. */
        REAL_PROCESSES
    }

    /** Copies the collections, and keeps them in a fixed order. */
    public Setup {
        workloads = List.copyOf(new TreeSet<>(workloads));
        options = Collections.unmodifiableSet(new TreeSet<>(options));
        limits = Collections.unmodifiableMap(new TreeMap<>(limits));
    }

    /** Returns whether the history has this option. */
    public boolean has(Option option) {
        return options.contains(option);
    }

    /** Returns a new generator that depends only on the seed and the purpose, so that no other choice disturbs it. */
    public RandomGenerator random(String purpose) {
        return new SplittableRandom(new SplittableRandom(seed).nextLong() + purpose.hashCode());
    }

    /** Returns the value of an internal limit. */
    public int limit(Limit limit) {
        return limits.getOrDefault(limit, limit.defaultValue());
    }

    /** Returns whether an option that affects some hosts, such as {@link Option#UDP_DROPPED}, affects this one. */
    public boolean affects(Option option, int host) {
        return has(option) && host % random("affected hosts").nextInt(1, 4) == 0;
    }

    /** Returns the factor by which the settings may stretch the documented times. */
    public double slowness() {
        return has(Option.CUSTOM_TIMES) ? 2 : 1;
    }

    /** Returns the members' {@link Grapevine.Builder#coldStartTimeout} in seconds. */
    public double coldStartTimeout() {
        return has(Option.LONG_COLD_START) ? 90 : 20;
    }

    /** Returns the grace period of exclusive rings in seconds. */
    public long gracePeriod() {
        return has(Option.SHORT_GRACE_PERIOD)
                ? random("grace period").nextInt(20)
                : RingOptions.exclusive().gracePeriod().toSeconds();
    }

    /** Returns the members' {@link Grapevine.Builder#reapFailedAfter} in seconds; {@link History#NEVER} for the default of days. */
    public double reapFailedAfter() {
        return has(Option.EARLY_REAPING)
                ? 5 * StrictMath.pow(8, random("reaping").nextDouble())
                : History.NEVER;
    }

    /** Returns the members' {@link Grapevine.Builder#maxSeparation} in seconds. */
    public double maxSeparation() {
        if (has(Option.SHORT_SEPARATION))
            return 10 * StrictMath.pow(12, random("separation").nextDouble());
        // Every former writer is remembered for so long, so a night must outlast it.
        return has(Option.QUIET_NIGHTS) ? 10 * 60 : StateSettings.DEFAULT_SEPARATION_NANOS / 1e9;
    }

    /** Returns the members' {@link Grapevine.Builder#topicBufferBytes}. */
    public long topicBufferBytes() {
        return has(Option.SMALL_TOPIC_BUFFER) ? 2 << 20 : 32 << 20;
    }

    /** Returns whether a seed provider tells the members which pods are ready, and which are gone. */
    public boolean hasFullListing() {
        return hasSeedProvider() && !has(Option.PLAIN_LISTING);
    }

    /** Returns whether the members have a seed provider. */
    public boolean hasSeedProvider() {
        return has(Option.KUBERNETES) || has(Option.DATABASE_SEEDS);
    }
}
