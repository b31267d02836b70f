/**
 * The {@link dev.grapevine.testkit.check.Checker}, which searches for a history that violates an invariant, and shrinks it
 * ({@code docs/how-to/checker.md}).
 */
@NullMarked
package dev.grapevine.testkit.check;

import org.jspecify.annotations.NullMarked;
