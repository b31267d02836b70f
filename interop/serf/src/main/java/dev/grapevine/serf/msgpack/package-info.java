/** The subset of MessagePack that Serf and memberlist use, with strict limits on untrusted input. */
@NullMarked
package dev.grapevine.serf.msgpack;

import org.jspecify.annotations.NullMarked;
