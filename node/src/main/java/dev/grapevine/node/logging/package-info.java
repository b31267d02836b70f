/** The operator's log, and the events for the Java Flight Recorder. */
@NullMarked
package dev.grapevine.node.logging;

import org.jspecify.annotations.NullMarked;
