/** A JSON codec for typed values. */
@NullMarked
package dev.grapevine.jackson;

import org.jspecify.annotations.NullMarked;
