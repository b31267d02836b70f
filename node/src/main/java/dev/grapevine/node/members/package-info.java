/** The member list, as other threads than the event loop read it. */
@NullMarked
package dev.grapevine.node.members;

import org.jspecify.annotations.NullMarked;
