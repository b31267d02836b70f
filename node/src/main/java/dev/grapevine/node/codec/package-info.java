/** Calls the application's codecs, and reports their failures. */
@NullMarked
package dev.grapevine.node.codec;

import org.jspecify.annotations.NullMarked;
