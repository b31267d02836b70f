package dev.grapevine.system;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Finds ports for programs that cannot choose their own. */
public final class Ports {
    // Below the ephemeral range, from which the connections of other tests take ports while a program is starting.
    // Redis also needs the port that is 10,000 higher.
    // Each test JVM has a range of its own, since a port stays free until its program has started.
    private static final int COUNT = 1_000;
    private static final int FIRST = 12_000 + COUNT * (Integer.getInteger("fork.number", 0) % 10);
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

    private Ports() {}

    /** Returns a TCP port that is free now, and that this JVM has not returned recently. */
    public static int free() {
        while (true) {
            int port = FIRST + NEXT.getAndIncrement() % COUNT;
            if (isFree(port)) return port;
        }
    }

    public static boolean isFree(int port) {
        return isFree(new InetSocketAddress(port));
    }

    /**
     * Returns whether a server could listen at {@code address}. The probe binds but does not listen. A process that another
     * thread starts holds a copy of every socket for a moment, and a copy that listens would keep the address in use.
     */
    public static boolean isFree(InetSocketAddress address) {
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(address);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
