package dev.grapevine.rumor;

import dev.grapevine.core.Command;

/**
 * Spreads a rumor of up to {@link RumorProtocol#MAX_BYTES} bytes to all members. Completes with its {@link Rumor#id}.
 */
public record PublishRumor(byte[] payload) implements Command {}
