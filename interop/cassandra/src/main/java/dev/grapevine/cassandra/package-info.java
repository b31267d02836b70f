/** Cassandra in its own words. */
@NullMarked
package dev.grapevine.cassandra;

import org.jspecify.annotations.NullMarked;
