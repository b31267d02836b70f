/** Cluster-wide statistics. */
@NullMarked
package dev.grapevine.node.aggregate;

import org.jspecify.annotations.NullMarked;
