/**
 * The epidemic engine: simulates 1 to 10⁹ nodes on bitsets, with one or two bits per node and no message objects.
 * Results are a pure function of the settings and the seed, for any thread count and JVM.
 */
@org.jspecify.annotations.NullMarked
package dev.grapevine.sim.epidemic;
