package dev.grapevine.sim.replay;

/**
 * The first difference between a replay and its recording. The cause is a defect of the machine (it read something that
 * is no input) or of the recorder, or the code or the recording has changed.
 *
 * @param input number of the input, from 0
 * @param atNanos the machine's time, nanoseconds since it started
 * @param location in the recording: file and byte
 * @param inputDescription the input, in words
 * @param detail the difference, in words
 */
public record Divergence(long input, long atNanos, String location, String inputDescription, String detail) {}
