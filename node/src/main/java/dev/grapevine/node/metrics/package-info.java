/** Collects the metrics of all features. */
@NullMarked
package dev.grapevine.node.metrics;

import org.jspecify.annotations.NullMarked;
