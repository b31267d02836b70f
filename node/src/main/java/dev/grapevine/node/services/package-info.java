/** The service registry, on top of per-node state. */
@NullMarked
package dev.grapevine.node.services;

import org.jspecify.annotations.NullMarked;
