/**
 * Rumors: small messages that reach all members by periodic exchange. {@link dev.grapevine.rumor.RumorProtocol} is the
 * protocol.
 */
@NullMarked
package dev.grapevine.rumor;

import org.jspecify.annotations.NullMarked;
