package dev.grapevine.core;

/**
 * How far a node's writes have been replicated.
 *
 * @param upToDate members known to have all of them, including this node
 * @param members number of members in the view
 * @param lagNanos age of the oldest write that some member may lack, capped by the time since tracking began; 0 if
 *     there is none
 */
public record Convergence(int upToDate, int members, long lagNanos) {
    /** Returns {@link #upToDate} divided by {@link #members}, {@code 0..1}. */
    public double fraction() {
        return members == 0 ? 1 : (double) upToDate / members;
    }
}
