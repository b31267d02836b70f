package dev.grapevine.agent.api;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Says in one line why a host or an instance is not passing. */
final class Diagnosis {
    private static final int MAX_LINE_LENGTH = 200; // the whole output is in the check

    private Diagnosis() {}

    /** Returns the reason for the host's health; empty if it is passing. */
    static String of(Host host) {
        return host.isLive() ? of(host.checks()) : "the node has failed";
    }

    /** Returns the reason for the instance's health; empty if it is passing. */
    static String of(Instance instance) {
        Host host = instance.host();
        if (!host.isLive()) return "its host has failed";
        return host.health().compareTo(instance.service().health()) > 0
                ? "its host: " + of(host)
                : of(instance.service().checks());
    }

    private static String of(List<Check> checks) {
        return maintenance(checks)
                .map(reason -> "in maintenance: " + firstLine(reason))
                .or(() -> checks.stream()
                        .filter(check -> check.health() != Health.PASSING)
                        .max(Comparator.comparing(Check::health))
                        .map(Diagnosis::of))
                .orElse("");
    }

    static String of(Check check) {
        return check.output().isBlank() ? "no output from " + check.name() : firstLine(check.output());
    }

    /** Returns the operator's reason if one of the checks stands for maintenance mode. */
    static Optional<String> maintenance(List<Check> checks) {
        return checks.stream()
                .filter(Diagnosis::isMaintenance)
                .findFirst()
                .map(check -> check.notes().isEmpty() ? check.output() : check.notes());
    }

    static boolean isMaintenance(Check check) {
        return check.id().startsWith("_service_maintenance:") || check.id().equals("_node_maintenance");
    }

    private static String firstLine(String text) {
        String whole = text.strip();
        String line = whole.lines().findFirst().orElse("");
        if (line.codePointCount(0, line.length()) > MAX_LINE_LENGTH)
            line = line.substring(0, line.offsetByCodePoints(0, MAX_LINE_LENGTH));
        return line.equals(whole) ? line : line + " ...";
    }
}
