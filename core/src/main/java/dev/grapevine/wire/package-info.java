/** Protocol-independent encoding: varints, checksums, packet encryption and replay protection. */
@NullMarked
package dev.grapevine.wire;

import org.jspecify.annotations.NullMarked;
