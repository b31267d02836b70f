/** Adds to the inspection of a Serf cluster what Consul needs beyond gossip: a leader, replication and working agents. */
@NullMarked
package dev.grapevine.inspect.consul;

import org.jspecify.annotations.NullMarked;
