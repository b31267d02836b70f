package dev.grapevine.bench.library;

import java.nio.file.Path;

/**
 * Where one member of a cluster runs. All members are on the loopback interface, and join through the first.
 *
 * @param index of this member, from 0
 * @param count how many members the cluster starts with
 * @param directory shared by the members of the cluster
 */
public record Placement(int index, int count, int firstPort, Path directory) {
    public static final String HOST = "127.0.0.1";

    /** Returns the place of another member of the same cluster. */
    public Placement member(int other) {
        return new Placement(other, count, firstPort, directory);
    }

    public String name() {
        return "member-" + index;
    }

    public int port() {
        return firstPort + index;
    }

    /** Returns the address of the first member. */
    public String seed() {
        return HOST + ":" + firstPort;
    }

    /** Returns a name that no other running cluster has. */
    public String cluster() {
        return "bench-" + firstPort;
    }
}
