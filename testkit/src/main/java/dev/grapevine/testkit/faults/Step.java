package dev.grapevine.testkit.faults;

/**
 * One fault of a plan.
 *
 * @param after the seconds since the step before began, or since a {@link FaultKind#SETTLE} ended
 * @param seconds about how long it lasts
 * @param variant selects its victims and details, together with the seed
 */
public record Step(FaultKind kind, double after, double seconds, int variant) {
    /** Rounds the times to milliseconds, so that the text of a plan loses nothing. */
    public Step {
        after = Math.round(1000 * after) / 1000.0;
        seconds = Math.round(1000 * seconds) / 1000.0;
    }

    @Override
    public String toString() {
        return Plan.label(kind) + "(" + text(after) + "," + text(seconds) + "," + variant + ")";
    }

    private static String text(double seconds) {
        return java.math.BigDecimal.valueOf(seconds).stripTrailingZeros().toPlainString();
    }
}
