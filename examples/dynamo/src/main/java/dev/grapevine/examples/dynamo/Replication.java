package dev.grapevine.examples.dynamo;

/**
 * The paper's three parameters (section 4.5). All nodes must have the same {@code n}.
 *
 * @param n how many nodes store a key
 * @param r how many must answer a read
 * @param w how many must have a write on disk before it is acknowledged
 */
record Replication(int n, int r, int w) {
    Replication {
        if (r < 1 || r > n || w < 1 || w > n)
            throw new IllegalArgumentException("R and W must be from 1 to N, but N=" + n + ", R=" + r + ", W=" + w);
    }
}
