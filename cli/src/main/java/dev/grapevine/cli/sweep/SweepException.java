package dev.grapevine.cli.sweep;

/** Thrown for an invalid sweep or result table. The one-line message gives the location. */
public final class SweepException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    SweepException(String message) {
        super(message);
    }
}
