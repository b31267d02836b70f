/**
 * The common interface of all protocols that a node runs besides membership: the same inputs, the same effects, and one
 * view of the node. Also the trees that they share: a {@link dev.grapevine.protocol.Broadcast} goes down one, and a
 * {@link dev.grapevine.protocol.Convergecast} up.
 */
@NullMarked
package dev.grapevine.protocol;

import org.jspecify.annotations.NullMarked;
