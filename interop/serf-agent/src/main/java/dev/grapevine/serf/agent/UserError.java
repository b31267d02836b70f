package dev.grapevine.serf.agent;

/** An error for the user. It has no stack trace, because it is no bug. */
class UserError extends Exception {
    private static final long serialVersionUID = 1;

    private final String why;

    UserError(String why) {
        super(why, null, false, false);
        this.why = why;
    }

    final String why() {
        return why;
    }
}
