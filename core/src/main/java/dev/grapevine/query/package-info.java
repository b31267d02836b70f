/** Scatter-gather queries to all members, or to those with matching tags. */
@NullMarked
package dev.grapevine.query;

import org.jspecify.annotations.NullMarked;
