package dev.grapevine.agent.api;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A difference between two states of the catalog, in words.
 *
 * @param service null if it concerns a host, or several services
 * @param host null if it concerns several hosts
 * @param evidence for a summary, the changes that it stands for
 */
record CatalogChange(
        String kind,
        String subject,
        String message,
        List<String> evidence,
        @Nullable String service,
        @Nullable String host) {
    private static final int MAX_SEPARATE = 5; // changes of one host or service
    private static final int MAX_PER_BATCH = 20;
    private static final int MAX_LISTED = 50; // the agent keeps recent events in memory

    private record Difference(String kind, String message) {}

    /** Compares two states of an instance, of which one may be null. A new output alone is no change. */
    static Optional<CatalogChange> ofInstance(@Nullable Instance before, @Nullable Instance after) {
        Instance instance = after == null ? before : after;
        if (instance == null) return Optional.empty();
        Service service = instance.service();
        String host = instance.host().name();
        String id = service.id().equals(service.name()) ? "" : " (" + service.id() + ")";
        return difference(before, after)
                .map(found -> new CatalogChange(
                        found.kind(),
                        service.name() + id + " on " + host,
                        found.message(),
                        List.of(),
                        service.name(),
                        host));
    }

    /** Compares two states of a host. The failure detector has its own events, so only external hosts come and go. */
    static Optional<CatalogChange> ofHost(@Nullable Host before, @Nullable Host after) {
        Host host = after == null ? before : after;
        if (host == null) return Optional.empty();
        Optional<Difference> difference;
        if (before != null && after != null)
            difference = maintenance(before.checks(), after.checks()).or(() -> checks(before.checks(), after.checks()));
        else if (host.member() != null) difference = Optional.empty();
        else if (after == null) difference = Optional.of(new Difference("deregistered", "deregistered"));
        else difference = Optional.of(new Difference("registered", "registered as an external host"));
        return difference.map(
                found -> new CatalogChange(found.kind(), host.name(), found.message(), List.of(), null, host.name()));
    }

    private static Optional<Difference> difference(@Nullable Instance before, @Nullable Instance after) {
        if (after == null) return Optional.of(new Difference("deregistered", "deregistered"));
        String health = Consul.status(after.health());
        String reason = after.health() == Health.PASSING ? "" : ", " + Diagnosis.of(after);
        if (before == null) return Optional.of(new Difference("registered", "registered, " + health + reason));
        List<Check> old = before.service().checks();
        List<Check> now = after.service().checks();
        return maintenance(old, now)
                .or(() -> before.health() == after.health()
                        ? checks(old, now)
                        : Optional.of(
                                new Difference(health, Consul.status(before.health()) + " to " + health + reason)))
                .or(() -> definition(before.service(), after.service()));
    }

    private static Optional<Difference> maintenance(List<Check> before, List<Check> after) {
        Optional<String> reason = Diagnosis.maintenance(after);
        if (reason.equals(Diagnosis.maintenance(before))) return Optional.empty();
        return Optional.of(new Difference(
                "maintenance", reason.map(text -> "maintenance began, " + text).orElse("maintenance ended")));
    }

    private static Optional<Difference> checks(List<Check> before, List<Check> after) {
        Map<String, Check> remaining = new TreeMap<>();
        for (Check check : before) remaining.put(check.id(), check);
        List<String> parts = new ArrayList<>();
        for (Check check : after) {
            Check old = remaining.remove(check.id());
            if (old != null && old.health() == check.health()) continue;
            parts.add("check '" + check.name() + "' "
                    + (old == null ? "added, " : Consul.status(old.health()) + " to ")
                    + Consul.status(check.health())
                    + (check.health() == Health.PASSING || check.output().isBlank() ? "" : ", " + Diagnosis.of(check)));
        }
        for (Check check : remaining.values()) parts.add("check '" + check.name() + "' removed");
        return parts.isEmpty() ? Optional.empty() : Optional.of(new Difference("check", String.join("; ", parts)));
    }

    private static Optional<Difference> definition(Service before, Service after) {
        Map<String, Function<Service, Object>> fields = new TreeMap<>(Map.of(
                "address", service -> service.address().orElse(""),
                "port", service -> service.port().orElse(0),
                "tags", Service::tags,
                "metadata", service -> new TreeMap<>(service.metadata()),
                "weight", Service::weight,
                "warning weight", Service::warningWeight,
                "tagged addresses", CatalogChange::taggedAddresses));
        List<String> parts = new ArrayList<>();
        fields.forEach((name, field) -> {
            if (!field.apply(before).equals(field.apply(after)))
                parts.add(name + " from '" + field.apply(before) + "' to '" + field.apply(after) + "'");
        });
        return parts.isEmpty() ? Optional.empty() : Optional.of(new Difference("updated", String.join("; ", parts)));
    }

    private static Map<String, String> taggedAddresses(Service service) {
        Map<String, String> tagged = new TreeMap<>();
        service.taggedAddresses()
                .forEach((tag, at) ->
                        tagged.put(tag, at.address() + " port " + at.port().orElse(0)));
        return tagged;
    }

    /** Replaces many simultaneous changes by a summary for each host, then for each service, or else by a single one. */
    static List<CatalogChange> summarized(List<CatalogChange> changes) {
        List<CatalogChange> result = new ArrayList<>();
        List<CatalogChange> rest = summarize(changes, CatalogChange::host, result);
        rest = summarize(rest, CatalogChange::service, result);
        result.addAll(rest);
        return result.size() > MAX_PER_BATCH ? List.of(summary(changes)) : result;
    }

    /** Adds a summary of each large group to {@code summaries}, and returns the other changes. */
    private static List<CatalogChange> summarize(
            List<CatalogChange> changes, Function<CatalogChange, @Nullable String> key, List<CatalogChange> summaries) {
        Map<String, List<CatalogChange>> groups = new LinkedHashMap<>();
        List<CatalogChange> rest = new ArrayList<>();
        for (CatalogChange change : changes) {
            String name = key.apply(change);
            if (name == null) rest.add(change);
            else groups.computeIfAbsent(name, unused -> new ArrayList<>()).add(change);
        }
        for (List<CatalogChange> group : groups.values()) {
            if (group.size() > MAX_SEPARATE) summaries.add(summary(group));
            else rest.addAll(group);
        }
        return rest;
    }

    private static CatalogChange summary(List<CatalogChange> changes) {
        String service = common(changes, CatalogChange::service);
        String host = common(changes, CatalogChange::host);
        String kind = common(changes, CatalogChange::kind);
        String message = common(changes, CatalogChange::message);
        if (message == null)
            message = changes.stream()
                    .collect(Collectors.groupingBy(CatalogChange::kind, TreeMap::new, Collectors.counting()))
                    .entrySet()
                    .stream()
                    .map(count -> count.getValue() + " " + count.getKey())
                    .collect(Collectors.joining(", "));
        List<String> listed = new ArrayList<>();
        for (CatalogChange change : changes.subList(0, Math.min(changes.size(), MAX_LISTED)))
            listed.add(change.subject() + ": " + change.message());
        if (changes.size() > MAX_LISTED) listed.add("and " + (changes.size() - MAX_LISTED) + " more");
        boolean allInstances = changes.stream().allMatch(change -> change.service() != null);
        String subject = changes.size()
                + (allInstances ? " instances" : " changes")
                + (service == null ? "" : " of " + service)
                + (host == null ? "" : " on " + host);
        return new CatalogChange(kind == null ? "changed" : kind, subject, message, listed, service, host);
    }

    /** Returns the value that all changes share; null if they differ. */
    private static @Nullable String common(
            List<CatalogChange> changes, Function<CatalogChange, @Nullable String> field) {
        String first = field.apply(changes.getFirst());
        return first != null && changes.stream().allMatch(change -> first.equals(field.apply(change))) ? first : null;
    }
}
