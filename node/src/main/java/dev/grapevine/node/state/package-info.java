/** The replicated maps, sets and counters, and the buffer of their writes. */
@NullMarked
package dev.grapevine.node.state;

import org.jspecify.annotations.NullMarked;
