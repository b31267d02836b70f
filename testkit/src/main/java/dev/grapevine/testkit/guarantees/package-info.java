/**
 * The workloads that use Grapevine's features, and one invariant for each sentence of {@code docs/reference/guarantees.md}.
 * They use only the public API, so that they do not share the implementation's assumptions. They know what sort of
 * disturbance happened when, but not how it was made, so each invariant meets every fault.
 */
@NullMarked
package dev.grapevine.testkit.guarantees;

import org.jspecify.annotations.NullMarked;
