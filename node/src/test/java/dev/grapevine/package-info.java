/** The public API. */
@org.jspecify.annotations.NullMarked
package dev.grapevine;
