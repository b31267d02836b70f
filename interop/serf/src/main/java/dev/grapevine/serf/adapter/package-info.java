/** Translates Serf's events into Grapevine's membership events. */
@NullMarked
package dev.grapevine.serf.adapter;

import org.jspecify.annotations.NullMarked;
