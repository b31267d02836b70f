package dev.grapevine.system;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Hosts on one bridge, each in its own network namespace, so that a test can cut the network between real processes.
 * Needs Linux, the right to create namespaces, and the program {@code ip}.
 */
public final class TestNetwork implements AutoCloseable {
    private static final int MOST_HOSTS = 100;
    private static final int GATEWAY = 254;

    private final String tag;
    private final String network;
    private final Set<Integer> hosts = new TreeSet<>();

    /** A bridge without hosts. Skips the test if this machine cannot have one. */
    public TestNetwork() {
        assumeThat(isPossible()).as("network namespaces cannot be had here").isTrue();
        int number = ThreadLocalRandom.current().nextInt(1, 200 * 250);
        tag = "gv" + number;
        network = "10." + (number / 250 + 50) + "." + (number % 250 + 1) + ".";
        try {
            // A hardware address of its own: otherwise it changes with every host, and the others do not learn of it.
            ip("link", "add", tag, "address", mac(GATEWAY), "type", "bridge", "mcast_snooping", "0");
            ip("addr", "add", gateway() + "/24", "dev", tag);
            ip("link", "set", tag, "up");
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static boolean isPossible() {
        try {
            String probe = "gvp" + ThreadLocalRandom.current().nextInt(100_000);
            if (run("ip", "netns", "add", probe) != 0) return false;
            run("ip", "netns", "del", probe);
            String bridge = "gvq" + ThreadLocalRandom.current().nextInt(100_000);
            boolean bridges = run("ip", "link", "add", bridge, "type", "bridge") == 0;
            run("ip", "link", "del", bridge);
            return bridges;
        } catch (IOException noProgram) {
            return false;
        }
    }

    /** The address of the test itself in this network. */
    public String gateway() {
        return network + GATEWAY;
    }

    /** The address of the n-th host, from 1. */
    public String address(int host) {
        return network + host;
    }

    /** The IPv6 address of a host. */
    public String address6(int host) {
        return "fd00::" + host;
    }

    /** The name of a host's network namespace. */
    public String namespace(int host) {
        return tag + "h" + host;
    }

    /** The beginning of a command line that runs a program on that host. The first call creates the host. */
    public List<String> on(int host) throws IOException {
        plug(host);
        return List.of("ip", "netns", "exec", namespace(host));
    }

    private static String mac(int host) {
        return String.format("02:00:00:00:00:%02x", host);
    }

    private void plug(int host) throws IOException {
        if (hosts.contains(host)) return;
        if (host < 1 || host > MOST_HOSTS) throw new IllegalArgumentException("host " + host);
        String outside = tag + "v" + host;
        ip("netns", "add", namespace(host));
        hosts.add(host);
        ip("link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", namespace(host));
        ip("link", "set", outside, "master", tag, "up");
        inside(host, "link", "set", "lo", "up");
        inside(host, "link", "set", "eth0", "address", mac(host), "up");
        inside(host, "addr", "add", address(host) + "/24", "dev", "eth0");
        inside(host, "addr", "add", address6(host) + "/64", "dev", "eth0", "nodad");
        inside(host, "route", "add", "224.0.0.0/4", "dev", "eth0");
    }

    /** Drops the packets between the two sides from now on, without an error for the sender. */
    public void cut(Collection<Integer> side, Collection<Integer> otherSide) throws IOException {
        for (int one : side)
            for (int other : otherSide) {
                // A neighbour's address that nobody has: the bridge drops the frames.
                neighbour(one, other, "02:00:00:00:ff:ff");
                neighbour(other, one, "02:00:00:00:ff:ff");
            }
    }

    /** Ends a cut. */
    public void heal(Collection<Integer> side, Collection<Integer> otherSide) throws IOException {
        for (int one : side)
            for (int other : otherSide) {
                neighbour(one, other, mac(other));
                neighbour(other, one, mac(one));
            }
    }

    private void neighbour(int host, int of, String mac) throws IOException {
        inside(host, "neigh", "replace", address(of), "lladdr", mac, "nud", "permanent", "dev", "eth0");
    }

    private void inside(int host, String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of("-n", namespace(host)));
        command.addAll(List.of(args));
        ip(command.toArray(String[]::new));
    }

    private static void ip(String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(args));
        int status = run(command.toArray(String[]::new));
        if (status != 0) throw new IOException(String.join(" ", command) + " ended with " + status);
    }

    private static int run(String... command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            return process.waitFor(20, TimeUnit.SECONDS) ? process.exitValue() : -1;
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
            return -1;
        }
    }

    /** Removes all hosts. The processes on them must have ended. */
    @Override
    public void close() throws IOException {
        for (int host : hosts) run("ip", "netns", "del", namespace(host));
        run("ip", "link", "del", tag);
    }
}
