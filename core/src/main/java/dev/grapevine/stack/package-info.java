/**
 * The machine that runs a node. It composes the protocols, packs their messages into packets, and owns the native codec
 * ({@code docs/explanation/protocols/native.md}).
 */
@NullMarked
package dev.grapevine.stack;

import org.jspecify.annotations.NullMarked;
