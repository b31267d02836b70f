/** Generates the pictures of the README and the docs. {@code scripts/figures} runs it. */
@NullMarked
package dev.grapevine.figures;

import org.jspecify.annotations.NullMarked;
