package dev.grapevine.serf.agent;

/** An error to show to the user. It has no stack trace, since it does not indicate a bug. */
class UserError extends Exception {
    private static final long serialVersionUID = 1;

    UserError(String reason) {
        super(reason, null, false, false);
    }

    final String reason() {
        return String.valueOf(getMessage());
    }
}
