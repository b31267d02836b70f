/** Asks Grapevine's own nodes for reports and sends them management requests, without joining their cluster. */
@NullMarked
package dev.grapevine.inspect.node;

import org.jspecify.annotations.NullMarked;
