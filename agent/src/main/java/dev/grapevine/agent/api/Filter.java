package dev.grapevine.agent.api;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;

/**
 * Consul's filter expressions, such as {@code Service.Meta.zone == "a" and "v2" in Service.Tags}, evaluated on the
 * elements of a response. A comparison through a list holds if it does for any element, even a negative one such as {@code !=}.
 */
final class Filter {
    private static final java.util.regex.Pattern TOKEN = java.util.regex.Pattern.compile(
            "\\s*(?:(?<quoted>\"(?:[^\"\\\\]|\\\\.)*+\"|`[^`]*`)|(?<sign>==|!=|\\(|\\))|"
                    + "(?<word>(?:\\[\\s*(?:\"[^\"]*\"|`[^`]*`)\\s*]|[^\\s()=!\"`])++))");
    private static final int MAX_DEPTH = 50;

    private record Token(String text, boolean quoted) {
        boolean is(String word) {
            return !quoted && text.equalsIgnoreCase(word);
        }
    }

    private final String expression;
    private final Class<? extends Record> type;
    private final List<Token> tokens = new ArrayList<>();
    private int position;
    private int depth;

    private Filter(String expression, Class<? extends Record> type) {
        this.type = type;
        this.expression = expression;
    }

    /** Parses the request's parameter {@code filter}; without one, every document matches. */
    static Predicate<Object> of(Request request, Class<? extends Record> type) {
        return request.query("filter").isBlank() ? document -> true : parse(request.query("filter"), type);
    }

    /**
     * Parses an expression for documents of a type.
     *
     * @throws HttpException 400 if it is malformed or does not fit the type
     */
    static Predicate<Object> parse(String expression, Class<? extends Record> type) {
        Filter filter = new Filter(expression, type);
        Matcher matcher = TOKEN.matcher(expression.strip());
        int end = 0;
        while (matcher.find() && matcher.start() == end) {
            end = matcher.end();
            String quoted = matcher.group("quoted");
            filter.tokens.add(
                    quoted == null ? new Token(matcher.group().strip(), false) : new Token(unquote(quoted), true));
        }
        if (end != expression.strip().length()) throw filter.malformed("unexpected character");
        Predicate<Object> predicate = filter.disjunction();
        if (filter.position < filter.tokens.size())
            throw filter.malformed(
                    "unexpected '" + filter.tokens.get(filter.position).text() + "'");
        return predicate;
    }

    private static String unquote(String quoted) {
        String text = quoted.substring(1, quoted.length() - 1);
        return quoted.startsWith("`") ? text : text.replaceAll("\\\\([\"\\\\])", "$1");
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

    private Predicate<Object> disjunction() {
        Predicate<Object> left = conjunction();
        while (take("or")) left = left.or(conjunction());
        return left;
    }

    private Predicate<Object> conjunction() {
        Predicate<Object> left = unary();
        while (take("and")) left = left.and(unary());
        return left;
    }

    private Predicate<Object> unary() {
        if (++depth > MAX_DEPTH) throw malformed("nested too deeply");
        try {
            if (take("not")) return unary().negate();
            if (take("(")) {
                Predicate<Object> inner = disjunction();
                if (!take(")")) throw malformed("missing )");
                return inner;
            }
            return comparison(take());
        } finally {
            depth--;
        }
    }

    private Predicate<Object> comparison(Token left) {
        if (take("==")) return equal(left, take().text(), false);
        if (take("!=")) return equal(left, take().text(), true);
        if (take("is")) {
            boolean negate = take("not");
            if (!take("empty")) throw malformed("expected 'empty' after 'is'");
            Selector selector = selector(left, "is empty", List.of(List.class, Map.class, String.class));
            return document -> selector.anyMatch(document, value -> isEmpty(value) != negate, !negate);
        }
        boolean negate = take("not");
        if (take("in")) return contains(take(), left.text(), negate);
        if (take("contains")) return contains(left, take().text(), negate);
        if (!take("matches")) throw malformed("expected an operator after '" + left.text() + "'");
        try {
            Pattern pattern = Pattern.compile(take().text());
            return test(
                    selector(left, "matches", List.of(String.class)),
                    value -> pattern.matcher(value.toString()).find(),
                    negate);
        } catch (PatternSyntaxException e) {
            throw malformed(String.valueOf(e.getMessage()));
        }
    }

    private Selector selector(Token token, String operator, List<Class<?>> operandTypes) {
        Selector selector;
        try {
            selector = Selector.parse(token.text(), type);
        } catch (IllegalArgumentException e) {
            throw malformed(String.valueOf(e.getMessage()));
        }
        if (!operandTypes.contains(selector.type()))
            throw malformed("'" + operator + "' does not apply to " + token.text());
        return selector;
    }

    private static Predicate<Object> test(Selector selector, Predicate<Object> condition, boolean negate) {
        return document -> selector.anyMatch(document, negate ? condition.negate() : condition, negate);
    }

    private Predicate<Object> equal(Token left, String text, boolean negate) {
        Selector selector = selector(left, "==", List.of(String.class, boolean.class, int.class, long.class));
        String expected = selector.type() == String.class ? text : canonical(text, selector.type(), left);
        return test(selector, value -> value.toString().equals(expected), negate);
    }

    private String canonical(String text, Class<?> primitive, Token selector) {
        if (primitive != boolean.class && text.matches("[-+]?[0-9]{1,18}")) return String.valueOf(Long.parseLong(text));
        if (primitive == boolean.class && text.matches("(?i)1|t|true")) return "true";
        if (primitive == boolean.class && text.matches("(?i)0|f|false")) return "false";
        throw malformed("'" + text + "' is not a possible value of " + selector.text());
    }

    private Predicate<Object> contains(Token container, String element, boolean negate) {
        return test(
                selector(container, "in", List.of(List.class, Map.class, String.class)),
                value -> switch (value) {
                    case Collection<?> elements -> elements.contains(element);
                    case Map<?, ?> map -> map.containsKey(element);
                    default -> value.toString().contains(element);
                },
                negate);
    }

    private static boolean isEmpty(Object value) {
        return switch (value) {
            case Collection<?> elements -> elements.isEmpty();
            case Map<?, ?> map -> map.isEmpty();
            default -> value.toString().isEmpty();
        };
    }
}
