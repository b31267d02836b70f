/** Suspends a node, lets it leave gracefully, and releases what it holds. */
@NullMarked
package dev.grapevine.node.lifecycle;

import org.jspecify.annotations.NullMarked;
