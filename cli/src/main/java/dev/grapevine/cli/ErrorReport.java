package dev.grapevine.cli;

import dev.grapevine.cli.output.Output;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Prints one line on standard error when a command fails. Adds the stack trace only on request. */
final class ErrorReport implements IParameterExceptionHandler, IExecutionExceptionHandler {
    /** An environment variable. With any value, it adds the stack trace of a command that failed. */
    static final String TRACE_VARIABLE = "GRAPEVINE_TRACE";

    @Override
    public int handleParseException(ParameterException wrong, String[] args) {
        CommandLine command = wrong.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        complain(command, reason(wrong) + " (see '" + name + " --help')");
        return ExitCode.WRONG_USAGE;
    }

    @Override
    public int handleExecutionException(Exception failure, CommandLine command, ParseResult parsed) {
        complain(command, oneLine(failure));
        if (System.getenv(TRACE_VARIABLE) != null) failure.printStackTrace(command.getErr());
        command.getErr().flush();
        return ExitCode.FAILED;
    }

    private static void complain(CommandLine command, String what) {
        command.getErr().println(command.getCommandSpec().qualifiedName() + ": " + Output.harmless(what));
        command.getErr().flush();
    }

    private static String reason(ParameterException wrong) {
        CommandLine command = wrong.getCommandLine();
        if (wrong instanceof UnmatchedArgumentException unknown) {
            List<String> alike = unknown.getSuggestions();
            return "unknown " + (unknown.isUnknownOption() ? "option " : "argument ")
                    + String.join(" ", unknown.getUnmatched())
                    + (alike.isEmpty() ? "" : "; did you mean " + String.join(" or ", alike) + "?");
        }
        // picocli's own message about a missing command does not name the commands.
        if (wrong.getMessage() != null && wrong.getMessage().startsWith("Missing required subcommand"))
            return "name a command: "
                    + String.join(", ", command.getSubcommands().keySet());
        return oneLine(wrong);
    }

    private static String oneLine(Exception failure) {
        String message = failure.getMessage();
        String line = message == null || message.isBlank() ? failure.getClass().getSimpleName() : message;
        return line.strip().replaceAll("\\R+\\s*", "; ");
    }
}
