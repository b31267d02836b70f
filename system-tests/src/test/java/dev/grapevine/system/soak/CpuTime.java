package dev.grapevine.system.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** The ticks that all cores of the machine have spent since it started. */
record CpuTime(long idle, long total) {
    static CpuTime now() throws IOException {
        // The columns are user, nice, system, idle, iowait, irq, softirq and steal; see proc(5).
        long[] ticks = Arrays.stream(
                        Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +"))
                .skip(1)
                .limit(8)
                .mapToLong(Long::parseLong)
                .toArray();
        return new CpuTime(ticks[3] + ticks[4], Arrays.stream(ticks).sum());
    }

    /** Returns the share of the time since then in which the machine was idle, in percent. */
    long idlePercentSince() throws IOException {
        CpuTime now = now();
        return Math.round(100.0 * (now.idle - idle) / (now.total - total));
    }
}
