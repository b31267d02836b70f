/** Cluster-wide invalidation of local Caffeine caches. */
@NullMarked
package dev.grapevine.caffeine;

import org.jspecify.annotations.NullMarked;
