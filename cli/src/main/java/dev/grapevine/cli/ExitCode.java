package dev.grapevine.cli;

/** The exit codes of all commands. */
public final class ExitCode {
    /** The command succeeded. */
    public static final int OK = 0;

    /** The command failed. */
    public static final int FAILED = 1;

    /** The command line was invalid, and nothing was done. */
    public static final int USAGE = 2;

    private ExitCode() {}
}
