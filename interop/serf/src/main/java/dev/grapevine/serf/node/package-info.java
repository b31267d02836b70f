/** A member of a Serf cluster on real sockets, with the files that survive a restart. */
@NullMarked
package dev.grapevine.serf.node;

import org.jspecify.annotations.NullMarked;
