/** What a node keeps in its data directory, on top of the write-ahead log. */
@NullMarked
package dev.grapevine.node.storage;

import org.jspecify.annotations.NullMarked;
