package dev.grapevine.serf.agent;

import dev.grapevine.runtime.Signals;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * One invocation of a command: its output streams and the flags that all commands share. With {@code --json} it prints
 * a single JSON document instead of text, even for an error: {@code {"error": …}}.
 */
final class Invocation {
    static final int SUCCESS = 0;
    static final int FAILURE = 1;

    private static final String DEFAULT_ADDRESS = "127.0.0.1:7373";

    final ClientCommand command;
    private final List<String> args;
    final GoFlags flags = new GoFlags();
    private final PrintWriter out;
    private final PrintWriter err;
    private Ui ui;

    /** Creates an invocation that prints to {@code out}, and flag errors to {@code err}. */
    Invocation(
            ClientCommand command,
            List<String> args,
            PrintWriter out,
            PrintWriter err,
            Map<String, String> environment) {
        this.command = command;
        this.args = args;
        this.out = out;
        this.err = err;
        this.ui = Ui.plain(out);
        String address = environment.getOrDefault("SERF_RPC_ADDR", "");
        flags.with("rpc-addr", address.isEmpty() ? DEFAULT_ADDRESS : address);
        flags.with("rpc-auth", environment.getOrDefault("SERF_RPC_AUTH", ""));
        flags.with("json", false);
    }

    PrintWriter out() {
        return out;
    }

    Ui ui() {
        return ui;
    }

    void useKeysPrefixes() {
        ui = Ui.keys(out);
    }

    /** Parses the flags that the command has declared. Prints the usage and returns false if they are invalid. */
    boolean parse() {
        return parse(flags, ui);
    }

    /** Like {@link #parse()}, for the agent, which has flags and a style of its own. */
    boolean parse(GoFlags declared, Ui style) {
        try {
            declared.parse(args);
            return true;
        } catch (UserError e) {
            if (!e.reason().isEmpty()) err.println(e.reason());
            err.flush();
            style.output(command.usage());
            return false;
        }
    }

    boolean json() {
        return flags.bool("json");
    }

    /** Prints an error and returns {@link #FAILURE}. */
    int fail(String message) {
        if (json()) ui.output(GoJson.of(Map.of("error", message)));
        else ui.error(message);
        return FAILURE;
    }

    /** Prints a usage error followed by the usage, and returns {@link #FAILURE}. */
    int usageError(String message) {
        if (json()) return fail(message);
        ui.error(message);
        ui.error("");
        ui.error(command.usage());
        return FAILURE;
    }

    /** Prints the text, or the named values ({@code name, value, name, value …}) as JSON, and returns {@link #SUCCESS}. */
    int succeed(@Nullable String text, @Nullable Object... namedValues) {
        if (json()) ui.output(GoJson.of(GoJson.object(namedValues)));
        else if (text != null) ui.output(text);
        return SUCCESS;
    }

    /** Prints the result in the format selected by {@code -format}. */
    int formatted(String json, String text) {
        String format = json() ? "json" : flags.string("format");
        if (!format.equals("json") && !format.equals("text"))
            return fail("Encoding error: Invalid output format " + GoFlags.quoted(format));
        ui.output(format.equals("json") ? json : text);
        return SUCCESS;
    }

    /** An action that uses a connection to the agent and returns the exit code. */
    interface RpcAction {
        int run(RpcClient client) throws UserError;
    }

    /** Connects to the agent and runs {@code action}. An error is printed with {@code errorPrefix}. */
    int withClient(String errorPrefix, RpcAction action) {
        RpcClient client;
        try {
            client = RpcClient.connect(flags.string("rpc-addr"), flags.string("rpc-auth"));
        } catch (UserError failure) {
            return fail("Error connecting to Serf agent: " + failure.reason());
        }
        try (client) {
            return action.run(client);
        } catch (UserError failure) {
            return fail(errorPrefix + failure.reason());
        }
    }

    /** Returns a latch that SIGINT counts down instead of terminating the process. */
    static CountDownLatch onInterrupt(Runnable callback) {
        CountDownLatch latch = new CountDownLatch(1);
        Signals.on("INT", () -> {
            latch.countDown();
            callback.run();
        });
        return latch;
    }

    /** Parses {@code key=value} pairs. */
    static Map<String, String> tags(List<String> pairs) throws UserError {
        Map<String, String> tags = new LinkedHashMap<>();
        for (String pair : pairs) {
            int equals = pair.indexOf('=');
            if (equals < 1) throw new UserError("Invalid tag: '" + pair + "'");
            tags.put(pair.substring(0, equals), pair.substring(equals + 1));
        }
        return tags;
    }
}
