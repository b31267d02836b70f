package dev.grapevine.bench.flow;

import dev.grapevine.bench.harness.Numbers;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/** The figures of one scenario. Those that are not known are left out. */
record Measurement(Scenario scenario, Map<Figure, Double> figures) {
    Measurement {
        Map<Figure, Double> known = new EnumMap<>(Figure.class);
        figures.forEach((figure, value) -> {
            if (Double.isFinite(value)) known.put(figure, Numbers.round(value, 4));
        });
        figures = known;
    }

    @Override
    public String toString() {
        return scenario + ": "
                + figures.entrySet().stream()
                        .map(each -> each.getKey() + " " + Numbers.format(each.getValue()))
                        .collect(Collectors.joining("; "));
    }
}
