package dev.grapevine.system;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.util.concurrent.locks.LockSupport;

/**
 * A member of a ring of three that samples its ownership of one key every millisecond. It prints {@code owned TOKEN FROM TO}
 * for periods in which it certainly was the owner, on the monotonic clock that all processes of a Linux host share.
 */
final class LeaseHolderMain {
    private static final long REPORT_NANOS = 100_000_000;

    private LeaseHolderMain() {}

    /** Arguments: the node's name, its address, and its seeds. */
    public static void main(String[] arguments) {
        Ring ring = Grapevine.builder(arguments[0])
                .bind(arguments[1] + ":7946")
                .seeds(arguments[2].split(","))
                .encryptionKey(new byte[32])
                .start()
                .ring("leader", RingOptions.exclusive(3));
        boolean wasStable = false;
        long token = 0;
        long from = 0;
        long to = 0;
        long reported = 0;
        while (true) {
            boolean isStable = ring.isStable();
            if (isStable && !wasStable) System.out.println("has a lease");
            wasStable = isStable;
            long before = System.nanoTime();
            long now = ring.fencingToken("leader").orElse(0);
            long after = System.nanoTime();
            if (token != 0 && (now != token || after - reported > REPORT_NANOS)) {
                System.out.println("owned " + token + " " + from + " " + to);
                reported = after;
            }
            if (now != token) from = after;
            token = now;
            to = before;
            LockSupport.parkNanos(1_000_000);
        }
    }
}
