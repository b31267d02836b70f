package dev.grapevine.testkit.history;

import dev.grapevine.RingOptions;

/**
 * Where and with which settings a process runs.
 *
 * @param name the member's name, which a restart keeps
 * @param host the number of the network interface, which one process uses at a time
 * @param machine pods on one machine share its clock and its power
 * @param disk the number of its data directory; {@link #NO_DISK} if it has none
 * @param isParticipant whether it belongs to the service that opens rings and groups
 * @param revision counts the rollouts that have changed settings, from 1
 * @param ringOptions for its exclusive rings and groups
 */
public record Pod(
        String name,
        int host,
        int machine,
        int disk,
        boolean isParticipant,
        int revision,
        RingOptions ringOptions,
        boolean hasArbiter) {
    /** The disk of a pod without a data directory. */
    public static final int NO_DISK = -1;
}
