/** Small types that Grapevine's own modules share. Not API. */
@NullMarked
package dev.grapevine.internal;

import org.jspecify.annotations.NullMarked;
