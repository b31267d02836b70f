package dev.grapevine.agent;

import dev.grapevine.agent.health.CheckSpec;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.health.Registration;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The services and checks of the configuration: the setting {@code services}, and Consul's JSON files in {@code
 * config-dir}.
 *
 * @param warnings about the parts of those files that have no effect
 */
record Definitions(List<Registration> services, List<CheckSpec> checks, List<String> warnings) {
    /** @throws IllegalArgumentException naming the file and the definition that is invalid */
    static Definitions load(Settings settings, boolean allowScripts) {
        Definitions all = new Definitions(new ArrayList<>(settings.services()), new ArrayList<>(), new ArrayList<>());
        validate("services", all.services, List.of(), allowScripts);
        for (String directory : settings.getList("config-dir"))
            for (Path file : files(Path.of(directory))) all.read(file, allowScripts);
        validate("config-dir", all.services, all.checks, allowScripts); // a check may name another file's service
        return all;
    }

    /** Like Consul, reads no subdirectories and skips files with other extensions. */
    private static List<Path> files(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(
                            file -> !Files.isDirectory(file) && file.toString().matches("(?s).*\\.(json|hcl)"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new IllegalArgumentException("config-dir: " + directory + " is not a readable directory", e);
        }
    }

    private void read(Path file, boolean allowScripts) {
        if (file.toString().endsWith(".hcl"))
            throw new IllegalArgumentException(file
                    + ": HCL is not supported; convert it to JSON, or move it away and run \"consul services register "
                    + file.getFileName() + "\" against this agent");
        List<Registration> own = new ArrayList<>();
        List<String> ignored = new ArrayList<>();
        try {
            Map<?, ?> document = Json.read(Files.readAllBytes(file), Map.class);
            document.forEach((key, value) -> {
                switch (key.toString().toLowerCase(Locale.ROOT)) {
                    case "service", "services" -> own.addAll(bind(value, Registration.class));
                    case "check", "checks" -> checks.addAll(bind(value, CheckSpec.class));
                    default -> ignored.add(key.toString());
                }
            });
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read " + file, e);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        }
        validate(file.toString(), own, List.of(), allowScripts);
        services.addAll(own);
        if (!ignored.isEmpty())
            warnings.add(
                    file + ": ignoring " + String.join(", ", ignored) + "; only services and checks are read from it");
    }

    /** Binds one definition or a list of them. */
    private static <T> List<T> bind(@Nullable Object value, Class<T> type) {
        if (value == null) return List.of();
        List<?> definitions = value instanceof List<?> list ? Json.orEmpty(list) : List.of(value);
        return definitions.stream()
                .map(definition -> Json.convertStrictly(definition, type))
                .toList();
    }

    private static void validate(
            String source, List<Registration> services, List<CheckSpec> checks, boolean allowScripts) {
        try {
            LocalServices.validate(services, checks, allowScripts);
        } catch (HttpException e) {
            throw new IllegalArgumentException(source + ": " + e.getMessage(), e);
        }
    }
}
