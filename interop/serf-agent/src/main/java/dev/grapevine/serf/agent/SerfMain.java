package dev.grapevine.serf.agent;

import java.io.PrintWriter;
import java.util.List;
import java.util.Map;

/** The entry point of {@code grapevine serf}. It parses flags with Go's syntax, so it does not use picocli. */
public final class SerfMain {
    private static final int NO_SUCH_COMMAND = 127;

    private SerfMain() {}

    /**
     * Runs one command line, without the leading {@code serf}.
     *
     * @param environment supplies {@code SERF_RPC_ADDR} and {@code SERF_RPC_AUTH}
     * @return Serf's exit code: 0 for success, 1 for a failure or usage error, 127 for an unknown command
     */
    public static int run(PrintWriter out, PrintWriter err, Map<String, String> environment, List<String> args) {
        boolean version = args.contains("-v") || args.contains("-version") || args.contains("--version");
        int index = 0;
        while (index < args.size() && args.get(index).startsWith("-")) index++;
        String name = version ? "version" : index == args.size() ? "" : args.get(index);
        boolean help = args.contains("-h") || args.contains("-help") || args.contains("--help");
        for (ClientCommand command : ClientCommand.ALL) {
            if (!command.name().equals(name)) continue;
            List<String> commandArgs = version ? List.of() : args.subList(index + 1, args.size());
            if (version || !help) return command.run(new Invocation(command, commandArgs, out, err, environment));
            err.println(command.usage());
            return Invocation.SUCCESS;
        }
        StringBuilder text = new StringBuilder("Usage: grapevine serf [--version] [--help] <command> [<args>]\n\n");
        text.append("Commands:\n");
        for (ClientCommand command : ClientCommand.ALL)
            text.append(String.format("    %-16s%s\n", command.name(), command.synopsis()));
        err.println(text);
        return help ? Invocation.SUCCESS : NO_SUCH_COMMAND;
    }
}
