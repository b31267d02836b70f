package dev.grapevine.agent;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.grapevine.agent.http.HttpException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * Consul's filter expressions, such as {@code Service.Meta.zone == "a" and "v2" in Service.Tags}, over the objects of an
 * answer. Fields are found in any case.
 */
final class Filter {
    private static final java.util.regex.Pattern TOKEN = java.util.regex.Pattern.compile(
            "\\s*(?:(?<quoted>\"(?:[^\"\\\\]|\\\\.)*+\"|`[^`]*`)|(?<sign>==|!=|\\(|\\))|(?<word>[^\\s()=!\"`]+))");
    private static final int DEEPEST = 50;

    private record Token(String text, boolean quoted) {
        boolean is(String word) {
            return !quoted && text.equalsIgnoreCase(word);
        }
    }

    private final String expression;
    private final List<Token> tokens = new ArrayList<>();
    private int next;
    private int depth;
    private Predicate<Map<String, Object>> matcher = object -> true;

    private Filter(String expression) {
        this.expression = expression;
    }

    /** @throws HttpException if the expression is malformed */
    static Filter parse(String expression) {
        Filter filter = new Filter(expression);
        Matcher found = TOKEN.matcher(expression.strip());
        int end = 0;
        while (found.find() && found.start() == end) {
            end = found.end();
            String quoted = found.group("quoted");
            filter.tokens.add(
                    quoted == null
                            ? new Token(found.group().strip(), false)
                            : new Token(quoted.substring(1, quoted.length() - 1).replaceAll("\\\\(.)", "$1"), true));
        }
        if (end != expression.strip().length()) throw filter.malformed("something unreadable");
        filter.matcher = filter.either();
        if (filter.next < filter.tokens.size())
            throw filter.malformed(filter.tokens.get(filter.next).text());
        return filter;
    }

    boolean matches(Map<String, Object> object) {
        return matcher.test(object);
    }

    private HttpException malformed(String at) {
        return new HttpException(400, "the filter '" + expression + "' is wrong at '" + at + "'");
    }

    private boolean take(String word) {
        if (next >= tokens.size() || !tokens.get(next).is(word)) return false;
        next++;
        return true;
    }

    private Token take() {
        if (next >= tokens.size()) throw malformed("its end");
        return tokens.get(next++);
    }

    private Predicate<Map<String, Object>> either() {
        Predicate<Map<String, Object>> left = both();
        while (take("or")) left = left.or(both());
        return left;
    }

    private Predicate<Map<String, Object>> both() {
        Predicate<Map<String, Object>> left = one();
        while (take("and")) left = left.and(one());
        return left;
    }

    private Predicate<Map<String, Object>> one() {
        if (++depth > DEEPEST) throw malformed("its depth");
        try {
            if (take("not")) return one().negate();
            if (take("(")) {
                Predicate<Map<String, Object>> inner = either();
                if (!take(")")) throw malformed("a missing )");
                return inner;
            }
            return comparison(take());
        } finally {
            depth--;
        }
    }

    private Predicate<Map<String, Object>> comparison(Token left) {
        boolean not = false;
        if (take("==")) return equal(left, take());
        if (take("!=")) return equal(left, take()).negate();
        if (take("is")) {
            not = take("not");
            if (!take("empty")) throw malformed("is");
            return negated(object -> isEmpty(field(object, left.text())), not);
        }
        not = take("not");
        if (take("in")) return negated(contains(take(), left), not);
        if (take("contains")) return negated(contains(left, take()), not);
        if (take("matches")) {
            Pattern pattern;
            try {
                pattern = Pattern.compile(take().text());
            } catch (PatternSyntaxException wrong) {
                throw malformed(String.valueOf(wrong.getMessage()));
            }
            return negated(
                    object -> field(object, left.text()) instanceof Object value
                            && pattern.matcher(value.toString()).find(),
                    not);
        }
        throw malformed(left.text());
    }

    private static Predicate<Map<String, Object>> negated(Predicate<Map<String, Object>> wanted, boolean not) {
        return not ? wanted.negate() : wanted;
    }

    private static Predicate<Map<String, Object>> equal(Token selector, Token value) {
        return object -> field(object, selector.text()) instanceof Object found
                && found.toString().equals(value.text());
    }

    private static Predicate<Map<String, Object>> contains(Token selector, Token value) {
        return object -> switch (field(object, selector.text())) {
            case Collection<?> all -> all.contains(value.text());
            case Map<?, ?> map -> map.containsKey(value.text());
            case String text -> text.contains(value.text());
            case null, default -> false;
        };
    }

    private static boolean isEmpty(@Nullable Object value) {
        return switch (value) {
            case null -> true;
            case Collection<?> all -> all.isEmpty();
            case Map<?, ?> map -> map.isEmpty();
            default -> value.toString().isEmpty();
        };
    }

    private static @Nullable Object field(Map<?, ?> object, String selector) {
        int dot = selector.indexOf('.');
        String name = dot < 0 ? selector : selector.substring(0, dot);
        for (Map.Entry<?, ?> each : object.entrySet()) {
            if (!name.equalsIgnoreCase(String.valueOf(each.getKey()))) continue;
            Object value = each.getValue();
            if (dot < 0) return value;
            return value instanceof Map<?, ?> inner ? field(inner, selector.substring(dot + 1)) : null;
        }
        return null;
    }
}
