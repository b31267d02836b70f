/** The wire format of memberlist, the layer below Serf: packets, streams, compression and encryption. */
@NullMarked
package dev.grapevine.serf.memberlist;

import org.jspecify.annotations.NullMarked;
