package dev.grapevine.agent.api;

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
 * Consul's filter expressions, such as {@code Service.Meta.zone == "a" and "v2" in Service.Tags}, evaluated on the JSON
 * form of a response's elements. Selectors are case-insensitive.
 */
final class Filter {
    private static final java.util.regex.Pattern TOKEN = java.util.regex.Pattern.compile(
            "\\s*(?:(?<quoted>\"(?:[^\"\\\\]|\\\\.)*+\"|`[^`]*`)|(?<sign>==|!=|\\(|\\))|(?<word>[^\\s()=!\"`]+))");
    private static final int MAX_DEPTH = 50;

    private record Token(String text, boolean quoted) {
        boolean is(String word) {
            return !quoted && text.equalsIgnoreCase(word);
        }
    }

    private final String expression;
    private final List<Token> tokens = new ArrayList<>();
    private int position;
    private int depth;
    private Predicate<Map<String, Object>> predicate = object -> true;

    private Filter(String expression) {
        this.expression = expression;
    }

    /**
     * Parses an expression.
     *
     * @throws HttpException 400 if it is malformed
     */
    static Filter parse(String expression) {
        Filter filter = new Filter(expression);
        Matcher matcher = TOKEN.matcher(expression.strip());
        int end = 0;
        while (matcher.find() && matcher.start() == end) {
            end = matcher.end();
            String quoted = matcher.group("quoted");
            filter.tokens.add(
                    quoted == null
                            ? new Token(matcher.group().strip(), false)
                            : new Token(quoted.substring(1, quoted.length() - 1).replaceAll("\\\\(.)", "$1"), true));
        }
        if (end != expression.strip().length()) throw filter.malformed("unexpected character");
        filter.predicate = filter.disjunction();
        if (filter.position < filter.tokens.size())
            throw filter.malformed(
                    "unexpected '" + filter.tokens.get(filter.position).text() + "'");
        return filter;
    }

    boolean matches(Map<String, Object> object) {
        return predicate.test(object);
    }

    private HttpException malformed(String reason) {
        return new HttpException(400, "invalid filter '" + expression + "': " + reason);
    }

    private boolean take(String word) {
        if (position >= tokens.size() || !tokens.get(position).is(word)) return false;
        position++;
        return true;
    }

    private Token take() {
        if (position >= tokens.size()) throw malformed("unexpected end");
        return tokens.get(position++);
    }

    private Predicate<Map<String, Object>> disjunction() {
        Predicate<Map<String, Object>> left = conjunction();
        while (take("or")) left = left.or(conjunction());
        return left;
    }

    private Predicate<Map<String, Object>> conjunction() {
        Predicate<Map<String, Object>> left = unary();
        while (take("and")) left = left.and(unary());
        return left;
    }

    private Predicate<Map<String, Object>> unary() {
        if (++depth > MAX_DEPTH) throw malformed("nested too deeply");
        try {
            if (take("not")) return unary().negate();
            if (take("(")) {
                Predicate<Map<String, Object>> inner = disjunction();
                if (!take(")")) throw malformed("missing )");
                return inner;
            }
            return comparison(take());
        } finally {
            depth--;
        }
    }

    private Predicate<Map<String, Object>> comparison(Token left) {
        boolean negate = false;
        if (take("==")) return equal(left, take());
        if (take("!=")) return equal(left, take()).negate();
        if (take("is")) {
            negate = take("not");
            if (!take("empty")) throw malformed("expected 'empty' after 'is'");
            return negated(object -> isEmpty(field(object, left.text())), negate);
        }
        negate = take("not");
        if (take("in")) return negated(contains(take(), left), negate);
        if (take("contains")) return negated(contains(left, take()), negate);
        if (take("matches")) {
            Pattern pattern;
            try {
                pattern = Pattern.compile(take().text());
            } catch (PatternSyntaxException e) {
                throw malformed(String.valueOf(e.getMessage()));
            }
            return negated(
                    object -> field(object, left.text()) instanceof Object value
                            && pattern.matcher(value.toString()).find(),
                    negate);
        }
        throw malformed("expected an operator after '" + left.text() + "'");
    }

    private static Predicate<Map<String, Object>> negated(Predicate<Map<String, Object>> condition, boolean negate) {
        return negate ? condition.negate() : condition;
    }

    private static Predicate<Map<String, Object>> equal(Token selector, Token value) {
        return object -> field(object, selector.text()) instanceof Object actual
                && actual.toString().equals(value.text());
    }

    private static Predicate<Map<String, Object>> contains(Token selector, Token value) {
        return object -> switch (field(object, selector.text())) {
            case Collection<?> elements -> elements.contains(value.text());
            case Map<?, ?> map -> map.containsKey(value.text());
            case String text -> text.contains(value.text());
            case null, default -> false;
        };
    }

    private static boolean isEmpty(@Nullable Object value) {
        return switch (value) {
            case null -> true;
            case Collection<?> elements -> elements.isEmpty();
            case Map<?, ?> map -> map.isEmpty();
            default -> value.toString().isEmpty();
        };
    }

    private static @Nullable Object field(Map<?, ?> object, String selector) {
        int dot = selector.indexOf('.');
        String name = dot < 0 ? selector : selector.substring(0, dot);
        for (Map.Entry<?, ?> entry : object.entrySet()) {
            if (!name.equalsIgnoreCase(String.valueOf(entry.getKey()))) continue;
            Object value = entry.getValue();
            if (dot < 0) return value;
            return value instanceof Map<?, ?> inner ? field(inner, selector.substring(dot + 1)) : null;
        }
        return null;
    }
}
