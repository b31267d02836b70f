/** Implementations of {@link dev.grapevine.SeedProvider}: DNS SRV records, the Kubernetes API, and a database table. */
@NullMarked
package dev.grapevine.seeds;

import org.jspecify.annotations.NullMarked;
