package dev.grapevine.bench.flow;

import java.io.IOException;
import java.util.List;

/** A benchmark: what it does with the cluster of one library. */
interface Bench {
    List<String> jvmOptions();

    /** Returns how long one library may take. */
    long timeoutSeconds();

    /** Starts the cluster, and adds each measurement to {@code results} as soon as it is complete. */
    void measure(Cluster cluster, List<Measurement> results) throws IOException, InterruptedException;
}
