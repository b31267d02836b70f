/** Keeps a node's certificate and denylist current. */
@NullMarked
package dev.grapevine.node.tls;

import org.jspecify.annotations.NullMarked;
