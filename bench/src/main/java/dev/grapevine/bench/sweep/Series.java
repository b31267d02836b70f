package dev.grapevine.bench.sweep;

import java.util.ArrayList;
import java.util.List;

/** One line of a plot. */
record Series(Parameter parameter, Operation operation, boolean hasDataDirectory) {
    static List<Series> all() {
        List<Series> all = new ArrayList<>();
        for (Parameter parameter : Parameter.values()) {
            for (Operation operation : Operation.values()) {
                if (!parameter.appliesTo(operation)) continue;
                all.add(new Series(parameter, operation, false));
                if (operation.isPersisted()) all.add(new Series(parameter, operation, true));
            }
        }
        return all;
    }

    String label() {
        return operation + (hasDataDirectory ? " with a data directory" : "");
    }

    @Override
    public String toString() {
        return label() + ", " + parameter.label;
    }
}
