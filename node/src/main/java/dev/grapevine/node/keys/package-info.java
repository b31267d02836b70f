/** A node's encryption keys, in memory and in its data directory. */
@NullMarked
package dev.grapevine.node.keys;

import org.jspecify.annotations.NullMarked;
