/** Scatter-gather queries. */
@NullMarked
package dev.grapevine.node.query;

import org.jspecify.annotations.NullMarked;
