package dev.grapevine.serf.agent;

import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.List;
import java.util.Map;

/** The program when its first word is {@code serf}. It reads flags as Go programs do, and starts without picocli. */
public final class SerfMain {
    private static final int NO_SUCH_COMMAND = 127;

    private SerfMain() {}

    /**
     * Runs the program and ends the process with its exit code.
     *
     * @param args the arguments after {@code serf}
     */
    public static void main(String[] args) {
        PrintWriter out = new PrintWriter(System.out, true, charsetOf("stdout.encoding"));
        PrintWriter err = new PrintWriter(System.err, true, charsetOf("stderr.encoding"));
        int exitCode = run(out, err, System.getenv(), List.of(args));
        // Nothing else keeps the process alive, and exit() first searches the class path for a logger.
        if (exitCode != ClientCall.DONE) System.exit(exitCode);
    }

    /**
     * Runs one command line, without the leading {@code serf}.
     *
     * @param environment for {@code SERF_RPC_ADDR} and {@code SERF_RPC_AUTH}
     * @return the real program's exit code: 0 done, 1 failed or wrong usage, 127 no such command
     */
    public static int run(PrintWriter out, PrintWriter err, Map<String, String> environment, List<String> args) {
        boolean version = args.contains("-v") || args.contains("-version") || args.contains("--version");
        int at = 0;
        while (at < args.size() && args.get(at).startsWith("-")) at++;
        String name = version ? "version" : at == args.size() ? "" : args.get(at);
        boolean help = args.contains("-h") || args.contains("-help") || args.contains("--help");
        for (ClientCommand command : ClientCommand.ALL) {
            if (!command.name().equals(name)) continue;
            List<String> rest = version ? List.of() : args.subList(at + 1, args.size());
            if (version || !help) return command.run(new ClientCall(command, rest, out, err, environment));
            err.println(command.usage());
            return ClientCall.DONE;
        }
        StringBuilder text = new StringBuilder("Usage: grapevine serf [--version] [--help] <command> [<args>]\n\n");
        text.append("Commands:\n");
        for (ClientCommand command : ClientCommand.ALL)
            text.append(String.format("    %-16s%s\n", command.name(), command.synopsis()));
        err.println(text);
        return help ? ClientCall.DONE : NO_SUCH_COMMAND;
    }

    private static Charset charsetOf(String property) {
        return Charset.forName(System.getProperty(property), Charset.defaultCharset());
    }
}
