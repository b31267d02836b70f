/**
 * The simulation commands: {@code sim check}, {@code run}, {@code sweep}, {@code what-if} and {@code trace}, and {@code
 * advise}.
 */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.sim;
