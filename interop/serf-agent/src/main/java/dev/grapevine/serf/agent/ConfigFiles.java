package dev.grapevine.serf.agent;

import dev.grapevine.core.GoDuration;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

    /** Reads the files in the given order. In a directory, reads those that end in {@code .json}, by name. */
    static AgentConfig read(List<String> paths) throws UserError {
        AgentConfig all = new AgentConfig();
        for (String path : paths) for (Path file : files(path)) all.merge(decode(file));
        return all;
    }

    private static List<Path> files(String path) throws UserError {
        Path at = Path.of(path);
        if (!Files.isDirectory(at)) return List.of(at);
        try (Stream<Path> inside = Files.list(at)) {
            return inside.filter(file -> file.getFileName().toString().endsWith(".json") && !Files.isDirectory(file))
                    .sorted()
                    .toList();
        } catch (IOException failed) {
            throw new UserError("Error reading '" + path + "': " + GoErrors.text(failed, "open", at));
        }
    }

    private static AgentConfig decode(Path file) throws UserError {
        try {
            return settings(GoJsonReader.first(new String(Files.readAllBytes(file), StandardCharsets.UTF_8)));
        } catch (IOException failed) {
            throw new UserError("Error reading '" + file + "': " + GoErrors.text(failed, "open", file));
        } catch (UserError wrong) {
            throw new UserError("Error decoding '" + file + "': " + wrong.why());
        }
    }

    /**
     * The settings of a document. As in the real agent, names ignore upper and lower case, and null sets nothing. The
     * errors have the texts of the library mapstructure.
     */
    private static AgentConfig settings(@Nullable Object document) throws UserError {
        AgentConfig config = new AgentConfig();
        if (document == null) return config;
        if (!(document instanceof Map<?, ?> root))
            throw new UserError("'' expected a map, got '" + kindOf(document) + "'");
        Map<String, @Nullable Object> left = new TreeMap<>();
        root.forEach((key, value) -> {
            // The only object among the settings. Its keys are named like mdns.interface here.
            if ("mdns".equalsIgnoreCase((String) key) && value instanceof Map<?, ?> inner)
                inner.forEach((name, each) -> left.put("mdns." + name, each));
            else left.put((String) key, value);
        });
        List<String> problems = new ArrayList<>();
        Map<String, String> durations = new LinkedHashMap<>();
        for (AgentSetting setting : AgentSetting.ALL) {
            String name = setting.key();
            AgentSetting.Kind kind = setting.kind();
            if (name.isEmpty()) continue;
            String key = left.containsKey(name)
                    ? name
                    : left.keySet().stream()
                            .filter(name::equalsIgnoreCase)
                            .findFirst()
                            .orElse("");
            Object value = left.remove(key);
            if (value == null) continue;
            if (kind == AgentSetting.Kind.DURATION)
                durations.put(name, expect("", String.class, "string", name, value, problems));
            else config.set(name, value(kind, name, value, problems));
        }
        List<String> inner = left.keySet().stream()
                .filter(key -> key.startsWith("mdns."))
                .map(key -> key.substring(5))
                .toList();
        if (!inner.isEmpty()) problems.add("'mdns' has invalid keys: " + String.join(", ", inner));
        left.keySet().removeIf(key -> key.startsWith("mdns."));
        if (!left.isEmpty()) problems.add("'' has invalid keys: " + String.join(", ", left.keySet()));
        if (!problems.isEmpty()) {
            problems.sort(null);
            throw new UserError(problems.size() + " error(s) decoding:\n\n* " + String.join("\n* ", problems));
        }
        try {
            durations.forEach((name, text) -> config.set(name, text.isEmpty() ? 0L : GoDuration.parse(text)));
        } catch (IllegalArgumentException wrong) {
            throw new UserError(String.valueOf(wrong.getMessage()));
        }
        return config;
    }

    private static Object value(AgentSetting.Kind kind, String name, Object value, List<String> problems) {
        return switch (kind) {
            case TEXT, DURATION -> expect("", String.class, "string", name, value, problems);
            case SWITCH -> expect(false, Boolean.class, "bool", name, value, problems);
            case NUMBER ->
                expect(0.0, Double.class, "int", name, value, problems).longValue();
            case TEXTS -> {
                List<String> texts = new ArrayList<>();
                if (value instanceof List<?> list) {
                    for (Object each : list) texts.add(text(name + "[" + texts.size() + "]", each, problems));
                } else {
                    problems.add("'" + name + "': source data must be an array or slice, got " + kindOf(value));
                }
                yield texts;
            }
            case TAGS -> {
                Map<String, String> tags = new LinkedHashMap<>();
                if (value instanceof Map<?, ?> map) {
                    map.forEach((key, tag) -> tags.put((String) key, text(name + "[" + key + "]", tag, problems)));
                } else {
                    problems.add("'" + name + "' expected a map, got '" + kindOf(value) + "'");
                }
                yield tags;
            }
        };
    }

    private static String text(String place, @Nullable Object value, List<String> problems) {
        return value == null ? "" : expect("", String.class, "string", place, value, problems);
    }

    /** {@code value} if it has the right type. Otherwise adds the problem, and returns {@code harmless}. */
    private static <T> T expect(
            T harmless, Class<T> type, String called, String place, Object value, List<String> problems) {
        if (type.isInstance(value)) return type.cast(value);
        String given = switch (value) {
            case List<?> ignored -> "[]interface {}";
            case Map<?, ?> ignored -> "map[string]interface {}";
            default -> kindOf(value);
        };
        problems.add("'" + place + "' expected type '" + called + "', got unconvertible type '" + given + "', value: '"
                + shown(value) + "'");
        return harmless;
    }

    private static String kindOf(Object value) {
        return switch (value) {
            case String ignored -> "string";
            case Boolean ignored -> "bool";
            case Double ignored -> "float64";
            case List<?> ignored -> "slice";
            default -> "map";
        };
    }

    /** A value as Go prints it. */
    private static String shown(@Nullable Object value) {
        return switch (value) {
            case null -> "<nil>";
            case Double number
            when number == Math.rint(number) && Math.abs(number) < 1e15 -> String.valueOf(number.longValue());
            case List<?> list ->
                "[" + String.join(" ", list.stream().map(ConfigFiles::shown).toList()) + "]";
            case Map<?, ?> map -> {
                Map<String, String> all = new TreeMap<>();
                map.forEach((key, each) -> all.put((String) key, key + ":" + shown(each)));
                yield "map[" + String.join(" ", all.values()) + "]";
            }
            default -> value.toString();
        };
    }
}
