/** The open rings, their listeners and the calls of the arbiter. */
@NullMarked
package dev.grapevine.node.ring;

import org.jspecify.annotations.NullMarked;
