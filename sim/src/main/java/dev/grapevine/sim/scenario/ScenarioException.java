package dev.grapevine.sim.scenario;

/** Thrown for an invalid scenario. The message is a single line that starts with {@code file:line: }. */
public final class ScenarioException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    ScenarioException(String message) {
        super(message);
    }
}
