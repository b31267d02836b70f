/** Tests of memberlist's wire format. */
@NullMarked
package dev.grapevine.serf.memberlist;

import org.jspecify.annotations.NullMarked;
