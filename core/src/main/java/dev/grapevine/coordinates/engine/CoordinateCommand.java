package dev.grapevine.coordinates.engine;

import dev.grapevine.core.Command;

/** The application's commands about network coordinates. */
public sealed interface CoordinateCommand extends Command {
    /**
     * Estimates the round trip between two members. Completes with a {@link Long} of nanoseconds; rejected if a member is
     * unknown or does not send its coordinate.
     */
    record RoundTrip(String from, String to) implements CoordinateCommand {}

    /** Fetches a member's {@link dev.grapevine.coordinates.Coordinate}; rejected like {@link RoundTrip}. */
    record Locate(String member) implements CoordinateCommand {}
}
