package dev.grapevine.coordinates.engine;

/** A moving median over the last three RTTs to one node (hashicorp/serf, coordinate/client.go). */
class LatencyFilter {
    private double newest;
    private double older;
    private double oldest;
    private int samples;

    /** Adds a round trip in seconds. Returns the median; of two, the larger one. */
    double add(double rtt) {
        oldest = older;
        older = newest;
        newest = rtt;
        if (samples < 3) samples++;
        return switch (samples) {
            case 1 -> newest;
            case 2 -> Math.max(newest, older);
            default -> Math.max(Math.min(newest, older), Math.min(Math.max(newest, older), oldest));
        };
    }
}
