package dev.grapevine.sim.scenario;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fault or another scheduled event in a scenario.
 *
 * @param kind one of {@link #KINDS}
 * @param atNanos start time, from the beginning of the run
 * @param forNanos duration; 0 if permanent
 * @param hosts the number of affected hosts
 * @param onNanos for a flapping fault, the length of each active phase; otherwise 0
 * @param offNanos for a flapping fault, the length of each inactive phase
 * @param amount loss rate, parts, reach, bytes, parts per million or nanoseconds, depending on the kind
 * @param overNanos the time over which the hosts are staggered; 0 to hit all at once
 * @param downNanos the downtime of a restarting host
 * @param flag whether a restart loses the disk, or a partition is one-way
 */
record Fault(
        String kind,
        long atNanos,
        long forNanos,
        int hosts,
        long onNanos,
        long offNanos,
        double amount,
        long overNanos,
        long downNanos,
        boolean flag) {
    static final List<String> KINDS = List.of(
            "crash",
            "power-off",
            "restart",
            "churn",
            "backup",
            "pause",
            "starve",
            "block",
            "slow",
            "drift",
            "partition",
            "ring",
            "drop-inbound",
            "drop-outbound",
            "lose-sent",
            "lose-received",
            "block-udp",
            "block-tcp",
            "reject-tcp",
            "mtu",
            "pair",
            "sidecar",
            "port-mapping",
            "reuse-address",
            "move",
            "swap",
            "wrong-seed",
            "join",
            "leave",
            "gossip",
            "publish",
            "suspend",
            "clock",
            "clone");

    /** Parses a fault. Returns null if its {@code chance} leaves it out for this seed. */
    static @Nullable Fault read(ConfigSection section, int nodes) {
        String kind = section.choice("kind", KINDS, "");
        long at = section.nanos("at", 0);
        long duration = section.nanos("for", 0);
        int defaultHosts = switch (kind) {
            case "partition", "ring", "block-udp", "block-tcp", "reject-tcp", "mtu", "sidecar", "port-mapping" -> nodes;
            case "pair" -> Math.min(2, nodes);
            default -> 1;
        };
        int hosts = kind.equals("join")
                ? section.integer("hosts", 1, 1, 100_000)
                : section.hosts("hosts", defaultHosts, nodes);
        if (hosts == 0) throw section.error("hosts must be positive");
        if (kind.equals("pair") && hosts != 2) throw section.error("pair requires 2 hosts, not " + hosts);
        boolean flaps = section.has("on") || section.has("off");
        long on = section.nanos("on", 0);
        long off = section.nanos("off", 0);
        if (flaps && (on == 0 || off == 0)) throw section.error("on and off must both be positive");
        double amount = switch (kind) {
            case "lose-sent", "lose-received" -> section.number("loss", 1, 0, 1);
            case "partition" -> section.integer("parts", 2, 2, Math.max(2, nodes));
            case "ring" -> section.integer("reach", 1, 1, Math.max(1, nodes));
            case "mtu" -> section.integer("bytes", 1_252, 64, 65_507);
            case "drift" -> section.number("ppm", 100, -400_000, 400_000);
            case "slow" -> section.nanos("cost", 10_000_000);
            case "starve" -> section.nanos("max-pause", 3_000_000_000L);
            case "churn", "publish" -> section.nanos("every", 1_000_000_000);
            case "clock" -> section.number("seconds", 3600, -1e8, 1e8);
            default -> 0;
        };
        long over = section.nanos("over", 0);
        boolean restarts = kind.equals("restart") || kind.equals("churn") || kind.equals("backup");
        long down = restarts ? section.nanos("down", 1_000_000_000) : 0;
        boolean flag = restarts && section.flag("without-disk") || kind.equals("partition") && section.flag("one-way");
        boolean isRepeated = kind.equals("churn") || kind.equals("publish") || kind.equals("starve");
        if (isRepeated && (duration == 0 || amount == 0))
            throw section.error(kind + " requires a positive 'for' and interval");
        if (kind.equals("clone") && duration == 0)
            throw section.error("clone requires 'for', the lifetime of the clone");
        if (kind.equals("backup") && duration == 0)
            throw section.error("backup requires 'for', the time until it is restored");
        if (flaps && (isRepeated || kind.equals("join"))) throw section.error(kind + " does not support on and off");
        if (over > 0 && (isRepeated || FaultInjector.isPartition(kind)))
            throw section.error(kind + " does not support 'over'");
        boolean included = section.sampleChance("chance");
        section.rejectUnknownKeys();
        return included ? new Fault(kind, at, duration, hosts, on, off, amount, over, down, flag) : null;
    }

    /** Returns the time at which the fault ends, or at which it begins if it is permanent. */
    long endsNanos() {
        return atNanos + overNanos + forNanos + downNanos;
    }

    /** Returns whether the affected hosts still count as healthy. */
    boolean isHarmless() {
        return switch (kind) {
            case "join", "gossip", "leave", "wrong-seed", "publish", "starve" -> true;
            case "sidecar", "port-mapping" -> true;
            default -> false;
        };
    }
}
