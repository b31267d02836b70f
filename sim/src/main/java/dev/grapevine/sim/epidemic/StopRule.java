package dev.grapevine.sim.epidemic;

/**
 * The rule by which a node stops spreading a rumor (Demers et al., PODC 1987, §1.4).
 *
 * @param feedback true if only redundant contacts count, false if all do (blind)
 * @param counter true to stop after {@code limit} consecutive such contacts, false to stop with probability 1/limit at
 *     each (coin)
 * @param limit the paper's k, 1 to 1000
 */
public record StopRule(boolean feedback, boolean counter, int limit) {
    /** Checks the range. */
    public StopRule {
        if (limit < 1 || limit > 1000) throw new IllegalArgumentException("k must be within 1 to 1000, not " + limit);
    }

    /**
     * Parses a label such as {@code feedback-counter:3}.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public static StopRule of(String name) {
        int colon = name.indexOf(':');
        String kind = colon < 0 ? name : name.substring(0, colon);
        int limit;
        try {
            limit = Integer.parseInt(colon < 0 ? "" : name.substring(colon + 1));
        } catch (NumberFormatException notANumber) {
            throw new IllegalArgumentException(
                    "rumor '" + name + "' needs a number k after a colon, as in blind-coin:2");
        }
        return switch (kind) {
            case "feedback-counter" -> new StopRule(true, true, limit);
            case "feedback-coin" -> new StopRule(true, false, limit);
            case "blind-counter" -> new StopRule(false, true, limit);
            case "blind-coin" -> new StopRule(false, false, limit);
            default ->
                throw new IllegalArgumentException("unknown rumor variant '" + kind
                        + "': feedback-counter, feedback-coin, blind-counter or blind-coin");
        };
    }

    /** Returns the name on the command line and in reports. */
    public String label() {
        return (feedback ? "feedback-" : "blind-") + (counter ? "counter:" : "coin:") + limit;
    }
}
