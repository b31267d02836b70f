package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.runtime.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts false failure declarations among 100 nodes while other processes saturate every CPU core; exits with 1 if
 * there is any.
 *
 * <p>Arguments: nodes (100), seconds (600).
 */
public final class CpuContentionBench {
    private CpuContentionBench() {}

    /** Runs the benchmark. */
    public static void main(String[] args) throws Exception {
        int count = args.length > 0 ? Integer.parseInt(args[0]) : 100;
        int seconds = args.length > 1 ? Integer.parseInt(args[1]) : 600;
        AtomicLong failed = new AtomicLong();
        AtomicLong suspected = new AtomicLong();
        List<Process> busy = new ArrayList<>();
        List<Grapevine> nodes = new ArrayList<>();
        try (EventLoop loop = EventLoop.start("soak")) {
            ClusterBench.join(loop, count, true, nodes);
            for (Grapevine node : nodes) {
                node.onMember(change -> {
                    if (change.kind() == Kind.SUSPECTED) suspected.incrementAndGet();
                    if (change.kind() != Kind.FAILED) return;
                    failed.incrementAndGet();
                    System.out.println(
                            node.name() + " declared " + change.member().name() + " failed: " + change.evidence());
                });
            }
            // Two busy processes per core.
            int hogs = 2 * Runtime.getRuntime().availableProcessors();
            for (int i = 0; i < hogs; i++) {
                busy.add(new ProcessBuilder("sh", "-c", "while :; do :; done").start());
            }
            long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            while (System.nanoTime() < until) {
                TimeUnit.SECONDS.sleep(Math.min(30, seconds));
                System.out.printf(
                        Locale.ROOT,
                        "%d s left, %d suspicions, %d false failures%n",
                        Math.max(0, TimeUnit.NANOSECONDS.toSeconds(until - System.nanoTime())),
                        suspected.get(),
                        failed.get());
            }
        } finally {
            for (Process process : busy) process.destroyForcibly();
        }
        System.out.println(failed.get() == 0 ? "no false failures" : failed.get() + " false failures");
        if (failed.get() > 0) System.exit(1);
    }
}
