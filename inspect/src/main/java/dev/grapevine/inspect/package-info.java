/** What is the same for every inspected system: a snapshot of a cluster, its health, and the conditions that it follows from. */
@NullMarked
package dev.grapevine.inspect;

import org.jspecify.annotations.NullMarked;
