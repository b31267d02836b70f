package dev.grapevine.serf.agent;

import dev.grapevine.internal.GoDuration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the agent's JSON configuration files. */
final class ConfigFiles {
    private ConfigFiles() {}

    /** Reads the files in order. For a directory, reads its {@code .json} files in name order. */
    static AgentConfig read(List<String> paths) throws UserError {
        AgentConfig merged = new AgentConfig();
        for (String path : paths) for (Path file : files(path)) merged.merge(decode(file));
        return merged;
    }

    private static List<Path> files(String path) throws UserError {
        Path location = Path.of(path);
        if (!Files.isDirectory(location)) return List.of(location);
        try (Stream<Path> entries = Files.list(location)) {
            return entries.filter(file -> file.getFileName().toString().endsWith(".json") && !Files.isDirectory(file))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UserError("Error reading '" + path + "': " + JsonFiles.describe(e, location));
        }
    }

    private static AgentConfig decode(Path file) throws UserError {
        try {
            return settings(JsonFiles.readFirstValue(file));
        } catch (IOException e) {
            throw new UserError("Error reading '" + file + "': " + JsonFiles.describe(e, file));
        } catch (UserError e) {
            throw new UserError("Error decoding '" + file + "': " + e.reason());
        }
    }

    /** Converts a parsed document to settings. As in Serf, keys are case-insensitive and null values are ignored. */
    private static AgentConfig settings(@Nullable Object document) throws UserError {
        AgentConfig config = new AgentConfig();
        if (document == null) return config;
        if (!(document instanceof Map<?, ?> root))
            throw new UserError("'' expected a map, got '" + kindOf(document) + "'");
        Map<String, @Nullable Object> unread = new TreeMap<>();
        root.forEach((key, value) -> {
            // The only nested object; flatten its keys, as in mdns.interface.
            if ("mdns".equalsIgnoreCase((String) key) && value instanceof Map<?, ?> inner)
                inner.forEach((name, element) -> unread.put("mdns." + name, element));
            else unread.put((String) key, value);
        });
        List<String> errors = new ArrayList<>();
        Map<String, String> durations = new LinkedHashMap<>();
        for (AgentSetting setting : AgentSetting.ALL) {
            String name = setting.key();
            AgentSetting.Kind kind = setting.kind();
            if (name.isEmpty()) continue;
            String key = unread.containsKey(name)
                    ? name
                    : unread.keySet().stream()
                            .filter(name::equalsIgnoreCase)
                            .findFirst()
                            .orElse("");
            Object value = unread.remove(key);
            if (value == null) continue;
            if (kind == AgentSetting.Kind.DURATION)
                durations.put(name, expect("", String.class, "string", name, value, errors));
            else config.set(name, value(kind, name, value, errors));
        }
        List<String> inner = unread.keySet().stream()
                .filter(key -> key.startsWith("mdns."))
                .map(key -> key.substring(5))
                .toList();
        if (!inner.isEmpty()) errors.add("'mdns' has invalid keys: " + String.join(", ", inner));
        unread.keySet().removeIf(key -> key.startsWith("mdns."));
        if (!unread.isEmpty()) errors.add("'' has invalid keys: " + String.join(", ", unread.keySet()));
        if (!errors.isEmpty()) {
            errors.sort(null);
            throw new UserError(errors.size() + " error(s) decoding:\n\n* " + String.join("\n* ", errors));
        }
        try {
            durations.forEach((name, text) -> config.set(name, text.isEmpty() ? 0L : GoDuration.parse(text)));
        } catch (IllegalArgumentException e) {
            throw new UserError(String.valueOf(e.getMessage()));
        }
        return config;
    }

    private static Object value(AgentSetting.Kind kind, String name, Object value, List<String> errors) {
        return switch (kind) {
            case TEXT, DURATION -> expect("", String.class, "string", name, value, errors);
            case SWITCH -> expect(false, Boolean.class, "bool", name, value, errors);
            case NUMBER -> expect(0, Number.class, "int", name, value, errors).longValue();
            case TEXTS -> {
                List<String> texts = new ArrayList<>();
                if (value instanceof List<?> list) {
                    for (Object element : list) texts.add(text(name + "[" + texts.size() + "]", element, errors));
                } else {
                    errors.add("'" + name + "': expected an array, got " + kindOf(value));
                }
                yield texts;
            }
            case TAGS -> {
                Map<String, String> tags = new LinkedHashMap<>();
                if (value instanceof Map<?, ?> map) {
                    map.forEach((key, tag) -> tags.put((String) key, text(name + "[" + key + "]", tag, errors)));
                } else {
                    errors.add("'" + name + "' expected a map, got '" + kindOf(value) + "'");
                }
                yield tags;
            }
        };
    }

    private static String text(String keyPath, @Nullable Object value, List<String> errors) {
        return value == null ? "" : expect("", String.class, "string", keyPath, value, errors);
    }

    /** Returns {@code value} if it has the expected type; otherwise records an error and returns {@code fallback}. */
    private static <T> T expect(
            T fallback, Class<T> type, String typeName, String keyPath, Object value, List<String> errors) {
        if (type.isInstance(value)) return type.cast(value);
        errors.add("'" + keyPath + "' expected type '" + typeName + "', got " + kindOf(value) + ": " + value);
        return fallback;
    }

    private static String kindOf(Object value) {
        return switch (value) {
            case String ignored -> "string";
            case Boolean ignored -> "bool";
            case Number ignored -> "number";
            case List<?> ignored -> "array";
            default -> "map";
        };
    }
}
