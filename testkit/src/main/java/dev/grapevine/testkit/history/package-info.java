/**
 * What a workload records and an invariant reads. A {@link dev.grapevine.testkit.history.Workload} makes calls on the
 * processes of a cluster, and records facts in a {@link dev.grapevine.testkit.history.History}. An {@link
 * dev.grapevine.testkit.history.Invariant} judges that history afterwards, in the manner of Jepsen. All times are
 * seconds since the history began.
 */
@NullMarked
package dev.grapevine.testkit.history;

import org.jspecify.annotations.NullMarked;
