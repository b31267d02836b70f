/**
 * Implementations of {@link dev.grapevine.SeedProvider} (DNS SRV records, the Kubernetes API, a database table) and of
 * {@link dev.grapevine.Arbiter} (Kubernetes Leases, a database table).
 */
@NullMarked
package dev.grapevine.seeds;

import org.jspecify.annotations.NullMarked;
