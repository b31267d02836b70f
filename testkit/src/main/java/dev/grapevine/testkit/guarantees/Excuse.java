package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.history.Checks;

/** The exceptions to the guarantees. Each is one sentence of {@code docs/reference/guarantees.md}, under its name. */
enum Excuse {
    COLD_START,
    EARLIER_NEWCOMER,
    FAILED_HOLDERS,
    SET_ASIDE,
    FIRST_WRITE,
    LATE_WRITE,
    MISDATED_WRITES,
    MINORITY_WAITS,
    THROTTLED,
    LOST_MAJORITY,
    SILENT_SEEDS,
    SECOND_COLD_START,
    GRACE_PERIOD,
    CASCADE,
    FIRST_START,
    HIDDEN_SUSPEND,
    FORGOTTEN_TOKENS,
    LOST_JOB_RECORD,
    LOST_RESERVATION,
    CLOCK_SET_BACK,
    DRIFTED_CLOCKS,
    BEFORE_JOIN,
    EVICTED,
    OWN_FLOOD;

    /** Counts a use of this excuse if it applies, and returns whether it does. */
    boolean applies(Checks checks, boolean condition) {
        return checks.excuse(Plan.label(this), condition);
    }
}
