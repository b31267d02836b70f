package dev.grapevine.cli;

import dev.grapevine.serf.agent.SerfMain;
import picocli.CommandLine.Command;

/** Lists {@code serf} among the commands of {@code grapevine}. {@link Main#run} hands its arguments to {@link SerfMain}. */
@Command(
        name = SerfCommand.NAME,
        description = "Run a drop-in replacement for the serf program: its agent and client commands.",
        footer = "  grapevine serf --help")
final class SerfCommand {
    static final String NAME = "serf";
}
