/** {@code grapevine sim epidemic} and {@code grapevine sim verify}: epidemics on arrays, from the command line. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.epidemic;
