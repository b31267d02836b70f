/** A Serf member on real sockets, with its snapshot and keyring files. */
@NullMarked
package dev.grapevine.serf.node;

import org.jspecify.annotations.NullMarked;
