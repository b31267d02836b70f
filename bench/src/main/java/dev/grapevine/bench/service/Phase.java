package dev.grapevine.bench.service;

import java.util.Locale;

/** When in the life of its JVMs a workload is measured. */
enum Phase {
    /** From the first operation of new JVMs. */
    COLD,
    /** After a warm-up. */
    WARM;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
