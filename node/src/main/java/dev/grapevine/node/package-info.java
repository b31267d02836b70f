/** The wiring: builds a node from its features, which are the packages below this one. Nothing else sees the whole node. */
@NullMarked
package dev.grapevine.node;

import org.jspecify.annotations.NullMarked;
