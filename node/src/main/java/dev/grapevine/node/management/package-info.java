/** Answers the requests of operators' tools, and those that members send on their behalf. */
@NullMarked
package dev.grapevine.node.management;

import org.jspecify.annotations.NullMarked;
