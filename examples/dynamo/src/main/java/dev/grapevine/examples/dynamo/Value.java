package dev.grapevine.examples.dynamo;

/** What a client writes. A deletion is a write too, a tombstone, or else a stale replica would bring the key back. */
record Value(String text, boolean deleted) {
    static final Value TOMBSTONE = new Value("", true);

    static Value of(String text) {
        return new Value(text, false);
    }
}
