/** Keeps chosen LWW maps in a backing store. */
@NullMarked
package dev.grapevine.node.backing;

import org.jspecify.annotations.NullMarked;
