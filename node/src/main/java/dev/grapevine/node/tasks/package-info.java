/** Waiting for the cluster, and running tasks off the event loop. */
@NullMarked
package dev.grapevine.node.tasks;

import org.jspecify.annotations.NullMarked;
