package dev.grapevine.bench.flow;

import dev.grapevine.bench.harness.Numbers;

/**
 * The parameters of a measurement.
 *
 * @param sizeBytes of a message or a value; 0 for the warm-up, which mixes sizes
 * @param perSecond the rate of the messages; 0 for as fast as possible
 */
record Scenario(int members, int sizeBytes, int perSecond) {
    static Scenario flood(int members, int sizeBytes) {
        return new Scenario(members, sizeBytes, 0);
    }

    static Scenario paced(int members, int perSecond) {
        return new Scenario(members, TopicWorkload.PACED_BYTES, perSecond);
    }

    @Override
    public String toString() {
        if (sizeBytes == 0) return "warm-up";
        return members + " members, " + Numbers.size(sizeBytes)
                + (perSecond == 0 ? "" : ", " + Numbers.format(perSecond) + "/s");
    }
}
