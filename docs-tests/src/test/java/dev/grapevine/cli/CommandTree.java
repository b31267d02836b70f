package dev.grapevine.cli;

import picocli.CommandLine;

/** Gives the documentation tests the program's commands, which are not public. */
public final class CommandTree {
    private CommandTree() {}

    public static CommandLine create() {
        return Main.program();
    }
}
