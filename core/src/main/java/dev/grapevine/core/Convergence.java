package dev.grapevine.core;

/**
 * How many members are known to have a node's writes.
 *
 * @param upToDate members of the view that have all of them, this node included
 * @param members in the view
 * @param lagNanos age of the oldest write that some member may lack, or the time since this node began to
 *     track writes, if that is shorter; 0 if there is none
 */
public record Convergence(int upToDate, int members, long lagNanos) {
    /** {@link #upToDate} of {@link #members}, {@code 0..1}. */
    public double fraction() {
        return members == 0 ? 1 : (double) upToDate / members;
    }
}
