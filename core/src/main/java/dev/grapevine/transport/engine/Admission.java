package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which holders of a trusted certificate may connect. A pattern is compared with each subject alternative name. In it,
 * {@code *} stands for any characters but {@code /}, {@code :} and {@code @}. Case matters only in a URI.
 *
 * @param allow one must match, unless there are none
 * @param deny none may match
 * @param nameRule must match with the member's name in place of {@value #NAME}; empty for no rule
 */
public record Admission(List<String> allow, List<String> deny, String nameRule) {
    public static final String NAME = "{name}";
    public static final Admission ANY = new Admission(List.of(), List.of(), "");

    // A subnet in CIDR notation, or a URI without its scheme.
    private static final String SLASH_OUTSIDE_URI = "[\\p{XDigit}:]+/\\d+|[^:@]*/[^@]*";

    public Admission {
        allow = List.copyOf(allow);
        deny = List.copyOf(deny);
    }

    /** A pattern that can never match would silently deny nobody. */
    public static List<String> checked(List<String> patterns) {
        for (String pattern : patterns)
            if (!pattern.matches("(?i)(?!(DNS|URI|IP|email):|CN=)[\\p{Graph}&&[^,{}\"]]+")
                    || pattern.matches(SLASH_OUTSIDE_URI))
                throw new IllegalArgumentException(
                        "\"" + pattern
                                + "\" is not a subject alternative name like orders-1.example.org or spiffe://example.org/orders");
        return patterns.stream().map(Admission::canonicalName).toList();
    }

    /** Returns a {@link #nameRule} if it names exactly one member. */
    public static String checkedNameRule(String pattern) {
        if (!pattern.contains(NAME) || pattern.contains("*{") || pattern.contains("}*"))
            throw new IllegalArgumentException("the member name rule needs {name}, with no * next to it: " + pattern);
        return pattern;
    }

    /** Writes an IPv6 address as in RFC 5952, and leaves other subject alternative names as they are. */
    public static String canonicalName(String name) {
        Address address = name.contains(":") ? Address.parse("[" + name + "]", 1) : null;
        return address == null ? name : address.host();
    }

    /** Returns a copy that denies these too. */
    public Admission denying(List<String> patterns) {
        return new Admission(
                allow, Stream.concat(deny.stream(), patterns.stream()).toList(), nameRule);
    }

    /** Returns why the peer is not admitted at this time; null if it is. */
    public @Nullable Refusal check(TlsPeer peer, long epochMillis) {
        if (epochMillis > peer.identity().notAfterMillis()) return Refusal.EXPIRED;
        if (deny.stream().anyMatch(pattern -> matches(pattern, peer))) return Refusal.DENIED;
        if (!allow.isEmpty() && allow.stream().noneMatch(pattern -> matches(pattern, peer))) return Refusal.NOT_ALLOWED;
        return nameRule.isEmpty() || peer.name().isEmpty() || matches(nameRule, peer) ? null : Refusal.WRONG_NAME;
    }

    private static boolean matches(String pattern, TlsPeer peer) {
        if (pattern.indexOf('*') < 0) { // a long denylist has mostly these
            String name = pattern.replace(NAME, peer.name());
            return peer.identity().alternativeNames().stream()
                    .anyMatch(pattern.contains("/") ? name::equals : name::equalsIgnoreCase);
        }
        String regex = Stream.of(pattern.split("\\*", -1))
                .map(literal -> Pattern.quote(literal.replace(NAME, peer.name())))
                .collect(Collectors.joining("[^/:@]*"));
        Pattern compiled = Pattern.compile(regex, pattern.contains("/") ? 0 : Pattern.CASE_INSENSITIVE);
        return peer.identity().alternativeNames().stream().anyMatch(compiled.asMatchPredicate());
    }
}
