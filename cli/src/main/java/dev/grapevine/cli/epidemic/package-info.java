/** {@code grapevine sim epidemic}: epidemics on arrays, from the command line. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.epidemic;
