/** Decides whether a node that cannot do its work stops taking requests. */
@NullMarked
package dev.grapevine.node.readiness;

import org.jspecify.annotations.NullMarked;
