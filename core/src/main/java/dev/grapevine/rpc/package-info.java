/** Request-response RPC between members, with at-most-once, ordered delivery. */
@NullMarked
package dev.grapevine.rpc;

import org.jspecify.annotations.NullMarked;
