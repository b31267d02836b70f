/** Inspects a Serf cluster through its gossip port, without joining it. */
@NullMarked
package dev.grapevine.inspect.serf;

import org.jspecify.annotations.NullMarked;
