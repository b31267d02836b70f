/**
 * The scenario commands: {@code sim run}, {@code fuzz}, {@code sweep}, {@code what-if} and {@code trace}, and {@code
 * advise}.
 */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.sim;
