/** Serf's own formats on top of memberlist: messages, tags, query filters and coordinates. */
@NullMarked
package dev.grapevine.serf.wire;

import org.jspecify.annotations.NullMarked;
