package dev.grapevine.management;

/** A member's rejection of a request. The message is one line for an operator. */
public final class ManagementException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean isInvalid;

    private ManagementException(String message, boolean isInvalid) {
        super(message);
        this.isInvalid = isInvalid;
    }

    /** For a request with a bad argument, such as the name of something that does not exist. */
    public static ManagementException invalid(String message) {
        return new ManagementException(message, true);
    }

    /** For a request that the member cannot or may not serve now. */
    public static ManagementException refused(String message) {
        return new ManagementException(message, false);
    }

    /** Returns whether the request was {@link #invalid}. */
    public boolean isInvalid() {
        return isInvalid;
    }
}
