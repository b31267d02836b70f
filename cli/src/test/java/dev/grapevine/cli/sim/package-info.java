/** Tests of the scenario commands. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.sim;
