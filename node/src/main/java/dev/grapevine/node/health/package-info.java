/** Merges the checks of all features into the health of the node. */
@NullMarked
package dev.grapevine.node.health;

import org.jspecify.annotations.NullMarked;
