/**
 * Replicated state: single-writer node state and multi-writer CRDTs, in one store with one anti-entropy protocol.
 * Membership is an input. The design is in {@code docs/explanation/protocols/state.md}.
 */
@NullMarked
package dev.grapevine.state;

import org.jspecify.annotations.NullMarked;
