package dev.grapevine.bench.app;

import dev.grapevine.bench.harness.Numbers;
import dev.grapevine.bench.harness.Setup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/** All runs and their summary, as they are stored in JSON. Unknown figures are NaN. */
record Results(
        Setup setup,
        double geometricMean,
        double encryptedGeometricMean,
        List<Row> rows,
        List<Measurement> measurements) {
    /** The medians of one workload. Each ratio is to the fastest peer of the same run. */
    record Row(
            String workload,
            Map<Library, Double> perSecond,
            double ratio,
            double lowestRatio,
            double highestRatio,
            double encryptedRatio,
            double wireBytesRatio) {}

    static Results of(Setup setup, List<Measurement> measurements) {
        List<Row> rows = new ArrayList<>();
        for (Workload workload : Workload.ALL) {
            List<Measurement> own = measurements.stream()
                    .filter(m -> m.workload().equals(workload.name()))
                    .toList();
            if (!own.isEmpty()) rows.add(row(workload.name(), own));
        }
        return new Results(
                setup, geometricMean(rows, Row::ratio), geometricMean(rows, Row::encryptedRatio), rows, measurements);
    }

    private static Row row(String workload, List<Measurement> measurements) {
        Map<Library, Double> perSecond = new TreeMap<>();
        for (Library library : Library.values()) {
            double[] rates = measurements.stream()
                    .filter(m -> m.library() == library)
                    .mapToDouble(Measurement::perSecond)
                    .toArray();
            if (rates.length > 0) perSecond.put(library, Numbers.median(rates));
        }
        double[] ratios = ratios(measurements, Library.GRAPEVINE, Measurement::perSecond);
        return new Row(
                workload,
                perSecond,
                Numbers.median(ratios),
                DoubleStream.of(ratios).min().orElse(Double.NaN),
                DoubleStream.of(ratios).max().orElse(Double.NaN),
                Numbers.median(ratios(measurements, Library.ENCRYPTED, Measurement::perSecond)),
                Numbers.median(ratios(measurements, Library.GRAPEVINE, Measurement::wireBytes)));
    }

    private static double[] ratios(
            List<Measurement> measurements, Library library, ToDoubleFunction<Measurement> figure) {
        return measurements.stream()
                .filter(m -> m.library() == library)
                .mapToDouble(ours -> fastestPeer(measurements, ours.run())
                        .map(peer -> figure.applyAsDouble(ours) / figure.applyAsDouble(peer))
                        .orElse(Double.NaN))
                .filter(Double::isFinite)
                .toArray();
    }

    /** Is empty if a peer has failed, since that one might have been the fastest. */
    private static Optional<Measurement> fastestPeer(List<Measurement> measurements, int run) {
        List<Measurement> peers = measurements.stream()
                .filter(m -> m.run() == run && !m.library().isGrapevine())
                .toList();
        if (peers.stream().anyMatch(peer -> peer.failure() != null)) return Optional.empty();
        return peers.stream().max(Comparator.comparingDouble(Measurement::perSecond));
    }

    private static double geometricMean(List<Row> rows, ToDoubleFunction<Row> ratio) {
        return Math.exp(
                rows.stream().mapToDouble(ratio).map(Math::log).average().orElse(Double.NaN));
    }

    List<Measurement> failures() {
        return measurements.stream().filter(m -> m.failure() != null).toList();
    }

    String text() {
        String line = "%-18s %12s %8s %10s %11s%n";
        StringBuilder text =
                new StringBuilder(line.formatted("workload", "Grapevine/s", "ratio", "encrypted", "wire bytes"));
        for (Row row : rows)
            text.append(line.formatted(
                    row.workload,
                    Numbers.format(row.perSecond.getOrDefault(Library.GRAPEVINE, Double.NaN)),
                    Numbers.format(row.ratio),
                    Numbers.format(row.encryptedRatio),
                    Numbers.format(row.wireBytesRatio)));
        text.append(line.formatted(
                "geometric mean", "", Numbers.format(geometricMean), Numbers.format(encryptedGeometricMean), ""));
        for (Measurement failure : failures()) text.append(failure).append('\n');
        return text.toString();
    }
}
