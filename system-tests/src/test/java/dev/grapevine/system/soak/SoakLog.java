package dev.grapevine.system.soak;

/** Prints what the soak test does and finds, with the times of the {@link Journal}, and counts the violations. */
final class SoakLog {
    private final Journal journal;
    private int violations;

    SoakLog(Journal journal) {
        this.journal = journal;
    }

    void print(String message) {
        System.out.printf("%6.0f s  %s%n", journal.now(), message);
    }

    void violation(String message) {
        violations++;
        print("VIOLATION: " + message);
    }

    int violations() {
        return violations;
    }
}
