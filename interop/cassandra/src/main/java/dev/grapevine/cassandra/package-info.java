/** What an observer sees of a Cassandra cluster: its endpoints, events and token ring. */
@NullMarked
package dev.grapevine.cassandra;

import org.jspecify.annotations.NullMarked;
