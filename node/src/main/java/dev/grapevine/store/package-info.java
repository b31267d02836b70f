/** The write-ahead log: a durable map of bytes in a checksummed append-only file, with compaction. */
@NullMarked
package dev.grapevine.store;

import org.jspecify.annotations.NullMarked;
