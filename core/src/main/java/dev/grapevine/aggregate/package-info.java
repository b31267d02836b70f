/**
 * Statistics over the whole cluster without a central node. Each node may have a value, and all nodes learn the count,
 * sum, mean, extremes and quantiles of the values, and the number of nodes. They do so by averaging with one random
 * peer at a time.
 */
@NullMarked
package dev.grapevine.aggregate;

import org.jspecify.annotations.NullMarked;
