package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.random.RandomGenerator.SplittableGenerator;

/**
 * The data that a new machine starts with.
 *
 * @param host the index of its host
 * @param address where it listens
 * @param boots how many machines this host has started before
 * @param epochMillis the host's wall clock
 * @param random the machine's own random numbers; fresh at every start
 * @param disk the data that an earlier machine on this host left; empty at first and after a restart without disk
 */
public record BootContext(
        int host, Address address, int boots, long epochMillis, SplittableGenerator random, Disk disk) {}
