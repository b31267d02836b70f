package dev.grapevine.serf;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.function.BooleanSupplier;

/**
 * A regular expression in the syntax of Go, which real Serf agents use for their filters. Peers send such expressions,
 * so this class refuses those that would take much time or memory: matching takes time in proportion to the size of the
 * compiled program times the length of the text.
 */
public final class Re2 {
    /** The whole filter of a query has to fit into 1024 bytes, so no real expression is longer. */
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
        } catch (PatternSyntaxException malformed) {
            throw new IllegalArgumentException(malformed.getMessage(), malformed);
        } catch (StackOverflowError deep) {
            throw tooLarge();
        }
        if (pattern.programSize() > MAX_PROGRAM) throw tooLarge();
    }

    /**
     * Whether some part of {@code text} matches.
     *
     * @throws IllegalArgumentException if the expression nests too deeply to be matched
     */
    public boolean find(String text) {
        return guarded(() -> pattern.matcher(text).find());
    }

    /**
     * Whether {@code text} as a whole matches.
     *
     * @throws IllegalArgumentException if the expression nests too deeply to be matched
     */
    public boolean matches(String text) {
        return guarded(() -> pattern.matches(text));
    }

    /** The library recurses over steps that consume nothing, so the expression decides how deep the stack gets. */
    private static boolean guarded(BooleanSupplier match) {
        try {
            return match.getAsBoolean();
        } catch (StackOverflowError deep) {
            throw tooLarge();
        }
    }

    private static IllegalArgumentException tooLarge() {
        return new IllegalArgumentException("error parsing regexp: expression too large");
    }
}
