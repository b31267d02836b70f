package dev.grapevine.node.services;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the {@link Service#urlEncoded} services in node state, and adds a node's generation and checks to that format. */
final class ServiceCodec {

    private static final String GENERATION = "&generation=";

    private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");

    private ServiceCodec() {}

    /** Parses a value written by a peer; returns null if it is malformed. Unknown fields are ignored. */
    static @Nullable Service parse(String id, String text) {
        int end = text.indexOf('?');
        if (end < 0 || text.length() > Service.MAX_ENCODED_CHARS + GENERATION.length() + 19) return null;
        try {
            String address = "";
            int port = 0;
            int weight = 1;
            int warningWeight = 1;
            Duration expiry = Duration.ZERO;
            List<String> tags = new ArrayList<>();
            Map<String, String> metadata = new HashMap<>();
            Map<String, Service.Endpoint> tagged = new HashMap<>();
            Map<String, Check> checks = new TreeMap<>();
            for (String field : text.substring(end + 1).split("&")) {
                int equals = field.indexOf('=');
                if (equals < 0) continue;
                List<String> values = new ArrayList<>();
                for (String encoded : field.substring(equals + 1).split(":", -1)) values.add(decode(encoded));
                String value = values.getFirst();
                switch (field.substring(0, equals)) {
                    case "address" -> address = value;
                    case "port" -> port = Integer.parseInt(value);
                    case "weight" -> weight = Integer.parseInt(value);
                    case "warning-weight" -> warningWeight = Integer.parseInt(value);
                    case "tagged" ->
                        tagged.put(value, new Service.Endpoint(values.get(1), Integer.parseInt(values.get(2))));
                    case "expiry" -> expiry = Duration.parse(value);
                    case "tag" -> tags.add(value);
                    case "meta" -> metadata.put(value, values.get(1));
                    case "check" ->
                        checks.put(
                                value,
                                new Check(
                                        value,
                                        values.get(1),
                                        Health.valueOf(values.get(2).toUpperCase(Locale.ROOT)),
                                        values.get(3),
                                        values.size() > 4 ? values.get(4) : "",
                                        values.size() > 5 ? values.get(5) : ""));
                    default -> {}
                }
            }
            return new Service(
                    id,
                    decode(text.substring(0, end)),
                    Optional.of(address),
                    OptionalInt.of(port),
                    tags,
                    metadata,
                    weight,
                    warningWeight,
                    tagged,
                    List.copyOf(checks.values()),
                    Optional.of(expiry));
        } catch (IllegalArgumentException | IndexOutOfBoundsException | DateTimeException e) {
            return null;
        }
    }

    /** Returns the name of an encoded service without parsing the rest; empty if it is malformed. */
    static Optional<String> name(String text) {
        int end = text.indexOf('?');
        try {
            return end < 0 ? Optional.empty() : Optional.of(decode(text.substring(0, end)));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Appends the generation of the node for which an encoded service holds. */
    static String withGeneration(String text, long generation) {
        return text + GENERATION + generation;
    }

    /** Returns what {@link #withGeneration} appended; {@code Long.MAX_VALUE} if there is nothing. */
    static long generation(String text) {
        int start = text.lastIndexOf(GENERATION);
        if (start < 0) return Long.MAX_VALUE;
        String digits = text.substring(start + GENERATION.length());
        return DIGITS.matcher(digits).matches() ? Long.parseLong(digits) : Long.MAX_VALUE;
    }

    /** Encodes the checks of a node, in the format of a service without other fields. */
    static String formatChecks(List<Check> checks) {
        Service asService = Service.named("node");
        for (Check check : checks) asService = asService.with(check);
        return asService.urlEncoded();
    }

    /** Parses what {@link #formatChecks} returns; empty if it is malformed. */
    static List<Check> parseChecks(String text) {
        Service asService = parse("node", text);
        return asService == null ? List.of() : asService.checks();
    }

    private static String decode(String text) {
        return text.indexOf('%') < 0 && text.indexOf('+') < 0 ? text : URLDecoder.decode(text, StandardCharsets.UTF_8);
    }
}
