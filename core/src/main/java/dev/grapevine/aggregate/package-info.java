/**
 * Decentralized aggregation by gossip averaging: every node learns the count, sum, mean, extremes and quantiles of all
 * nodes' values, and the cluster size.
 */
@NullMarked
package dev.grapevine.aggregate;

import org.jspecify.annotations.NullMarked;
