/** Tests of memberlist's internals, and helpers that read them. */
@NullMarked
package dev.grapevine.serf.memberlist;

import org.jspecify.annotations.NullMarked;
