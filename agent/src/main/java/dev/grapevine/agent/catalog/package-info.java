/** The agent's local view of the cluster's nodes and services, from which HTTP and DNS queries are answered. */
@NullMarked
package dev.grapevine.agent.catalog;

import org.jspecify.annotations.NullMarked;
