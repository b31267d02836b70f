package dev.grapevine.history;

import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** What one invariant found in one history: how often it applied, and its first violation. */
final class Checks {
    private static final int SLICE_LINES = 30;

    private int count;
    private Event<?> witness;
    private String subject;
    private String message;

    /**
     * Records one check.
     *
     * @param subject a text that the relevant lines of the history contain, such as a key
     */
    void require(boolean holds, Event<?> witness, String subject, Supplier<String> message) {
        count++;
        if (holds || isViolated()) return;
        this.witness = witness;
        this.subject = subject;
        this.message = message.get();
    }

    boolean applied() {
        return count > 0;
    }

    boolean isViolated() {
        return message != null;
    }

    String message() {
        return message + "\n" + witness;
    }

    /** Returns the lines about the violation's subject that are closest to it. */
    List<String> slice(History history) {
        Pattern word = Pattern.compile("\\b" + Pattern.quote(subject) + "\\b");
        List<Event<?>> relevant = history.events().stream()
                .filter(event -> word.matcher(event.toString()).find())
                .toList();
        int before = (int)
                relevant.stream().filter(event -> event.at() <= witness.at()).count();
        return relevant.stream()
                .skip(Math.max(0, before - SLICE_LINES / 2))
                .limit(SLICE_LINES)
                .map(Event::toString)
                .toList();
    }
}
