/** {@code grapevine sim epidemic}: the command line of the epidemic engine. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.epidemic;
