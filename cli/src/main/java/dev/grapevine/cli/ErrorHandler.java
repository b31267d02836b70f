package dev.grapevine.cli;

import dev.grapevine.cli.output.Output;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Prints a one-line error on stderr when a command fails, and the stack trace on request. */
final class ErrorHandler implements IParameterExceptionHandler, IExecutionExceptionHandler {
    /** Set this environment variable to any value to get the stack trace of a failed command. */
    static final String TRACE_VARIABLE = "GRAPEVINE_TRACE";

    @Override
    public int handleParseException(ParameterException error, String[] args) {
        CommandLine command = error.getCommandLine();
        String name = command.getCommandSpec().qualifiedName();
        printError(command, reason(error) + " (see '" + name + " --help')");
        return ExitCode.USAGE;
    }

    @Override
    public int handleExecutionException(Exception failure, CommandLine command, ParseResult parsed) {
        printError(command, oneLine(failure));
        if (System.getenv(TRACE_VARIABLE) != null) failure.printStackTrace(command.getErr());
        command.getErr().flush();
        return ExitCode.FAILED;
    }

    private static void printError(CommandLine command, String message) {
        command.getErr().println(command.getCommandSpec().qualifiedName() + ": " + Output.sanitize(message));
        command.getErr().flush();
    }

    private static String reason(ParameterException error) {
        CommandLine command = error.getCommandLine();
        if (error instanceof UnmatchedArgumentException unknown) {
            List<String> suggestions = unknown.getSuggestions();
            String first = unknown.getUnmatched().getFirst(); // the value of an unknown option may be a secret
            if (command.getCommand() instanceof SimCommand && first.equals("fuzz"))
                return "fuzz has been replaced by 'grapevine sim check'";
            return "unknown " + (unknown.isUnknownOption() ? "option " + first.split("=", 2)[0] : "argument " + first)
                    + (suggestions.isEmpty() ? "" : "; did you mean " + String.join(" or ", suggestions) + "?");
        }
        // picocli's own message does not list the available commands.
        if (error.getMessage() != null && error.getMessage().startsWith("Missing required subcommand"))
            return "missing command, expected one of: "
                    + String.join(", ", command.getSubcommands().keySet());
        return oneLine(error);
    }

    private static String oneLine(Exception failure) {
        String message = failure.getMessage();
        String line = message == null || message.isBlank() ? failure.getClass().getSimpleName() : message;
        return line.strip().replaceAll("\\R+\\s*", "; ");
    }
}
