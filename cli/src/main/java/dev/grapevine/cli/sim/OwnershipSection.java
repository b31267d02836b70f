package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.sim.scenario.Ownership;
import dev.grapevine.sim.scenario.Ownership.Failover;
import dev.grapevine.sim.scenario.Scenario;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** What {@code sim run} shows of a scenario with a ring: the owners and the failovers. */
final class OwnershipSection {
    private OwnershipSection() {}

    static void addTo(Page page, RunCommand.Result result, Scenario scenario, Ownership ownership) {
        page.text(
                ownership.history().isEmpty()
                        ? "No key ever had an owner."
                        : describeFailovers(result) + " From the first lease on, a key had an owner "
                                + Numbers.format(result.metrics().get("ownedPercent")) + " % of the time.");
        page.script(
                "ownership",
                "Faults and owners",
                Map.of(
                        "seconds",
                        result.simulatedSeconds(),
                        "faults",
                        scenario.faultPeriods(),
                        "history",
                        ownership.history()));
        page.table(
                "Failovers",
                List.of("at, s", "owner", "cause", "keys, %", "owned again after, s"),
                ownership.failovers().stream().map(OwnershipSection::row).toList());
        if (!ownership.history().isEmpty())
            page.table(
                    "Owners at the end",
                    List.of("owner", "keys, %"),
                    ownership.history().getLast().byOwner().entrySet().stream()
                            .map(owner -> List.of(owner.getKey(), percent(owner.getValue())))
                            .toList());
    }

    private static String describeFailovers(RunCommand.Result result) {
        String finished = result.metrics().get("failoverSeconds") instanceof Map<?, ?> times
                        && times.get("count") instanceof Integer count
                        && count > 0
                ? "Failover time: median " + Numbers.format(times.get("median")) + " s, longest "
                        + Numbers.format(times.get("max")) + " s, in " + Numbers.count(count, "failover") + "."
                : "";
        if (result.metrics().get("unfinishedFailovers") instanceof Integer count && count > 0)
            return (finished + " " + Numbers.count(count, "failover") + " did not finish.").strip();
        return finished.isEmpty() ? "There was no failover." : finished;
    }

    private static List<String> row(Failover failover) {
        Double seconds = failover.seconds();
        return List.of(
                seconds(failover.atSeconds()),
                failover.owner(),
                failover.cause(),
                percent(failover.share()),
                seconds == null ? "never" : seconds(seconds));
    }

    private static String seconds(double seconds) {
        return String.format(Locale.ROOT, "%.2f", seconds);
    }

    private static String percent(double share) {
        return String.format(Locale.ROOT, "%.1f", 100 * share);
    }
}
