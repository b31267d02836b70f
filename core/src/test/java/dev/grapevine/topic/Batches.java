package dev.grapevine.topic;

/** Builds the batches of a publisher that has sent one message of three bytes in each. */
final class Batches {
    private Batches() {}

    static Position end(long number) {
        return new Position(number, number, Math.min(number, 1L << 50) * (Batch.OVERHEAD_BYTES + 3));
    }

    static Batch single(long number, byte[] message) {
        return Batch.after(end(number - 1), Messages.of(message), null);
    }
}
