package dev.grapevine.agent.health;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads {@code services.json}, which preceded the {@link Journal}. */
final class LegacyServicesFile {
    static final String NAME = "services.json";
    private static final Logger LOG = LoggerFactory.getLogger(LegacyServicesFile.class);

    private record Stored(
            Registration registration, @Nullable Check maintenance, List<Check> checks) {}

    private LegacyServicesFile() {}

    /** Returns what it can: a corrupt file or an invalid entry must not prevent the agent from starting. */
    static List<Journal.Entry> read(Path file) throws IOException {
        long writtenMillis = Files.getLastModifiedTime(file).toMillis();
        Stored[] services;
        try {
            services = Json.read(Files.readAllBytes(file), Stored[].class);
        } catch (IllegalArgumentException e) {
            Path backup = file.resolveSibling("services.damaged");
            Files.move(file, backup, StandardCopyOption.REPLACE_EXISTING);
            LOG.warn(
                    "{} is corrupt and was moved to {}; its services must register again: {}",
                    file,
                    backup,
                    e.getMessage());
            return List.of();
        }
        List<Journal.Entry> entries = new ArrayList<>();
        for (Stored stored : services)
            try {
                entries.addAll(convert(stored, writtenMillis));
            } catch (RuntimeException failure) {
                LOG.warn("skipping a persisted service: {}", failure.getMessage());
            }
        return entries;
    }

    private static List<Journal.Entry> convert(Stored stored, long writtenMillis) {
        String serviceId = stored.registration().serviceId();
        List<Journal.Entry> entries =
                new ArrayList<>(List.of(Journal.Entry.ofService(serviceId, stored.registration())));
        List<CheckSpec> specs = stored.registration().allChecks().stream()
                .filter(spec -> !spec.types().isEmpty())
                .toList();
        for (int i = 0; i < specs.size(); i++) { // the results are in the order of the definitions
            CheckSpec spec = specs.get(i);
            Check last = stored.checks().get(i);
            CheckType type = spec.types().getFirst();
            Duration validity = type == CheckType.TTL ? spec.ttlDuration() : spec.intervalDuration();
            entries.add(Journal.Entry.ofCheck(
                    last.id(),
                    new CheckDefinition(last.id(), last.name(), serviceId, type, spec),
                    new HealthCheck.Saved(type, last.health(), last.output(), writtenMillis + validity.toMillis())));
        }
        if (stored.maintenance() != null) {
            CheckDefinition check =
                    CheckDefinition.maintenance(serviceId, stored.maintenance().output());
            entries.add(Journal.Entry.ofCheck(
                    check.id(), check, new HealthCheck.Saved(check.type(), Health.CRITICAL, "", 0)));
        }
        return entries;
    }
}
