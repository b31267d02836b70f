package dev.grapevine.sim.replay;

/**
 * The first point at which a replay differs from its recording. Either the machine is nondeterministic, the recorder
 * has a bug, or the code or the recording has changed.
 *
 * @param input the zero-based index of the input
 * @param atNanos the machine's time, in nanoseconds since it started
 * @param location file and byte offset in the recording
 * @param inputDescription a description of the input
 * @param detail a description of the difference
 */
public record Divergence(long input, long atNanos, String location, String inputDescription, String detail) {}
