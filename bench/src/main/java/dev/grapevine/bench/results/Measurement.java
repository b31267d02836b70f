package dev.grapevine.bench.results;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The figures of one scenario. Those that are not known are left out.
 *
 * @param failure why this scenario failed, in a suite that goes on with the next
 */
public record Measurement(
        Scenario scenario,
        Map<Figure, Double> figures,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String failure) {
    public static Measurement of(Scenario scenario, Map<Figure, Double> figures) {
        Map<Figure, Double> known = new EnumMap<>(Figure.class);
        figures.forEach((figure, value) -> {
            if (Double.isFinite(value)) known.put(figure, Numbers.round(value, 4));
        });
        return new Measurement(scenario, known, null);
    }

    public static Measurement failed(Scenario scenario, String failure) {
        return new Measurement(scenario, Map.of(Figure.OPERATIONS_PER_SECOND, 0.0), failure);
    }

    /** Returns NaN if the figure is not known. */
    public double get(Figure figure) {
        return figures.getOrDefault(figure, Double.NaN);
    }

    @Override
    public String toString() {
        if (failure != null) return scenario + ": failed: " + failure;
        return scenario + ": "
                + figures.entrySet().stream()
                        .map(each -> each.getKey() + " " + Numbers.format(each.getValue()))
                        .collect(Collectors.joining("; "));
    }
}
