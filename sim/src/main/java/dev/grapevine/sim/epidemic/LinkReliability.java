package dev.grapevine.sim.epidemic;

/**
 * The probabilities that messages arrive.
 *
 * @param push    probability that a push arrives, {@code (0, 1]}
 * @param request probability that a pull request arrives, {@code (0, 1]}
 * @param reply   probability that its answer arrives, {@code (0, 1]}
 */
public record LinkReliability(double push, double request, double reply) {
    /** No loss. */
    public static final LinkReliability PERFECT = new LinkReliability(1, 1, 1);

    /** Checks the ranges. */
    public LinkReliability {
        if (!(push > 0 && push <= 1 && request > 0 && request <= 1 && reply > 0 && reply <= 1))
            throw new IllegalArgumentException(
                    "success probabilities must be within (0, 1]: " + push + ", " + request + ", " + reply);
    }

    /**
     * Returns the reliability if every message is lost with probability {@code loss}. A push takes one message, a pull
     * two.
     *
     * @throws IllegalArgumentException outside {@code [0, 1)}
     */
    public static LinkReliability withLoss(double loss) {
        if (!(loss >= 0 && loss < 1))
            throw new IllegalArgumentException(
                    "loss must be at least 0 and below 1, such as 0.2 for 20 %, not " + loss);
        return new LinkReliability(1 - loss, 1 - loss, 1 - loss);
    }

    double pull() {
        return request * reply;
    }
}
