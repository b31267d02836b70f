package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.random.RandomGenerator.SplittableGenerator;

/**
 * What a machine is given when it starts.
 *
 * @param host the index of its host
 * @param address its listen address
 * @param boots how many machines this host has started before
 * @param epochMillis the host's wall-clock time
 * @param random the machine's generator, new at every start
 * @param disk data left by earlier machines on this host; empty at first and after a restart without disk
 */
public record BootContext(
        int host, Address address, int boots, long epochMillis, SplittableGenerator random, Disk disk) {}
