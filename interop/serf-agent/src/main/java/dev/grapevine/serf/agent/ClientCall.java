package dev.grapevine.serf.agent;

import dev.grapevine.runtime.Signals;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * One run of a client command: its output, and the flags that all commands share. With {@code --json} it prints one
 * JSON document instead of text, even for an error: {@code {"error": …}}.
 */
final class ClientCall {
    static final int DONE = 0;
    static final int FAILED = 1;

    private static final String DEFAULT_ADDRESS = "127.0.0.1:7373";

    final ClientCommand command;
    final List<String> args;
    final GoFlags flags = new GoFlags();
    private final PrintWriter out;
    private final PrintWriter err;
    private Ui ui;

    /** Prints to {@code out}, and errors in flags to {@code err}. */
    ClientCall(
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

    /** Reads the flags, which the command has declared. If they are wrong, prints the usage and returns false. */
    boolean parse() {
        try {
            flags.parse(args);
            return true;
        } catch (UserError wrong) {
            if (!wrong.why().isEmpty()) complain(wrong.why());
            ui.output(command.usage());
            return false;
        }
    }

    /** Prints on standard error what is wrong with the flags. */
    void complain(String why) {
        err.println(why);
        err.flush();
    }

    boolean json() {
        return flags.bool("json");
    }

    /** Prints an error and returns {@link #FAILED}. */
    int fail(String why) {
        if (json()) ui.output(GoJson.of(Map.of("error", why)));
        else ui.error(why);
        return FAILED;
    }

    /** Prints an error about the command line with the usage, and returns {@link #FAILED}. */
    int misused(String why) {
        if (json()) return fail(why);
        ui.error(why);
        ui.error("");
        ui.error(command.usage());
        return FAILED;
    }

    /** Prints the text, or the named values ({@code name, value, name, value …}) as JSON, and returns {@link #DONE}. */
    int done(@Nullable String text, @Nullable Object... namedValues) {
        if (json()) {
            Map<String, @Nullable Object> values = new LinkedHashMap<>();
            for (int i = 0; i < namedValues.length; i += 2) values.put((String) namedValues[i], namedValues[i + 1]);
            ui.output(GoJson.of(values));
        } else if (text != null) {
            ui.output(text);
        }
        return DONE;
    }

    /** Prints one of two forms of a result, as {@code -format} says. */
    int formatted(String json, String text) {
        String format = json() ? "json" : flags.text("format");
        if (!format.equals("json") && !format.equals("text"))
            return fail("Encoding error: Invalid output format " + GoFlags.quoted(format));
        ui.output(format.equals("json") ? json : text);
        return DONE;
    }

    /** A task with a connection to the agent; returns the exit code. */
    interface Talk {
        int with(RpcClient client) throws UserError;
    }

    /** Connects to the agent and runs {@code talk}. If that fails, the error begins with {@code complaint}. */
    int talk(String complaint, Talk talk) {
        RpcClient client;
        try {
            client = RpcClient.connect(flags.text("rpc-addr"), flags.text("rpc-auth"));
        } catch (UserError failure) {
            return fail("Error connecting to Serf agent: " + failure.why());
        }
        try (client) {
            return talk.with(client);
        } catch (UserError failure) {
            return fail(complaint + failure.why());
        }
    }

    /** A latch that an interrupt (SIGINT) opens instead of ending the process. */
    static CountDownLatch interrupts(Runnable then) {
        CountDownLatch latch = new CountDownLatch(1);
        Signals.on("INT", () -> {
            latch.countDown();
            then.run();
        });
        return latch;
    }

    /** Tags from {@code key=value} texts. */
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
