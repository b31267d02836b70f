/** Tests of the epidemic engine, mostly against published or independently computed values. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.sim.epidemic;
