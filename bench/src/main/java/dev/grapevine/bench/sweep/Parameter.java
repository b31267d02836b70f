package dev.grapevine.bench.sweep;

import java.util.Locale;
import java.util.stream.IntStream;

/** What is doubled. */
enum Parameter {
    SIZE("bytes of a value or message", 16, 1 << 20, 128),
    KEYS("keys or counters", 1, 1 << 16, 128),
    TOPICS("topics", 1, 1 << 14, 1),
    SUBSCRIBERS("subscribers on each other node", 1, 256, 1),
    CALLERS("calling threads", 1, 256, 4),
    MEMBERS("nodes", 3, 48, 3);

    final String label;
    /** Its value while another parameter is doubled. */
    final int usual;

    private final int first;
    private final int last;

    Parameter(String label, int first, int last, int usual) {
        this.label = label;
        this.first = first;
        this.last = last;
        this.usual = usual;
    }

    int[] steps() {
        return IntStream.iterate(first, value -> value <= last, value -> 2 * value)
                .toArray();
    }

    boolean appliesTo(Operation operation) {
        return switch (this) {
            case SIZE -> operation != Operation.COUNTER;
            case KEYS -> operation.isPersisted();
            case TOPICS -> operation == Operation.PUBLISH;
            case SUBSCRIBERS -> operation == Operation.PUBLISH || operation == Operation.PUT;
            case CALLERS, MEMBERS -> true;
        };
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
