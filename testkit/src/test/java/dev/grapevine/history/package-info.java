/**
 * A history checker in the manner of Jepsen. A {@code Run} applies workloads and a nemesis to a simulated cluster and
 * records a {@code History}; each {@code Invariant} then checks one sentence of {@code docs/reference/guarantees.md} against that
 * history. The package uses only the public API, so that it does not share the implementation's assumptions. All times
 * are seconds of virtual time.
 */
package dev.grapevine.history;
