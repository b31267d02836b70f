package dev.grapevine.ring;

/** Gives tests outside this package an assignment. */
public final class Assignments {
    public static final Assignment ALL_SLOTS = Assignment.NONE.changeTo(Slots.all(), 0);

    private Assignments() {}
}
