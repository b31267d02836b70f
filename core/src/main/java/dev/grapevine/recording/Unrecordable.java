package dev.grapevine.recording;

import dev.grapevine.core.Command;

/**
 * Takes the place of a command that cannot be recorded. A replay is exact only up to here.
 *
 * @param type the command's class
 * @param reason which value cannot be encoded
 */
public record Unrecordable(String type, String reason) implements Command {}
