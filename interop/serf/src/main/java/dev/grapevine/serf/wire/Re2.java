package dev.grapevine.serf.wire;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.function.BooleanSupplier;

/**
 * A regular expression in RE2 syntax, as used by Serf's filters. Expressions come from peers, so expensive ones are
 * rejected: matching time is proportional to the size of the compiled program times the input length.
 */
public final class Re2 {
    /** A whole query must fit in 1024 bytes, so no legitimate expression is longer. */
    static final int MAX_LENGTH = 1024;

    static final int MAX_PROGRAM = 20_000;

    private final Pattern pattern;

    /**
     * Compiles an expression.
     *
     * @throws IllegalArgumentException if it is malformed or too large
     */
    public Re2(String expression) {
        if (expression.length() > MAX_LENGTH) throw tooLarge();
        try {
            pattern = Pattern.compile(expression);
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        } catch (StackOverflowError e) {
            throw tooLarge();
        }
        if (pattern.programSize() > MAX_PROGRAM) throw tooLarge();
    }

    /**
     * Returns whether any part of {@code text} matches.
     *
     * @throws IllegalArgumentException if the expression is nested too deeply
     */
    public boolean find(String text) {
        return guarded(() -> pattern.matcher(text).find());
    }

    /**
     * Returns whether the entire {@code text} matches.
     *
     * @throws IllegalArgumentException if the expression is nested too deeply
     */
    public boolean matches(String text) {
        return guarded(() -> pattern.matches(text));
    }

    /** RE2/J recurses over empty transitions, so the expression determines the stack depth. */
    private static boolean guarded(BooleanSupplier match) {
        try {
            return match.getAsBoolean();
        } catch (StackOverflowError e) {
            throw tooLarge();
        }
    }

    private static IllegalArgumentException tooLarge() {
        return new IllegalArgumentException("error parsing regexp: expression too large");
    }
}
