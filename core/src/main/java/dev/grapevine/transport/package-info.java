/** The modes of a node's transport, and what it knows about the path to a peer. */
@NullMarked
package dev.grapevine.transport;

import org.jspecify.annotations.NullMarked;
