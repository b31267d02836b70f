package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs event handlers sequentially on a dedicated thread, so that a slow handler only delays other handlers. The queue
 * is bounded; excess events are dropped with a warning.
 */
final class ScriptRunner implements AutoCloseable {
    private static final int MAX_QUEUED = 4_096;

    private final AgentLog log;
    private final ScheduledExecutorService timer;
    private final Worker worker;
    private final CompletableFuture<SerfAgent> agent = new CompletableFuture<>();
    private volatile List<EventScript> scripts = List.of();

    ScriptRunner(AgentLog log, ScheduledExecutorService timer, AgentConfig config) {
        this.log = log;
        this.timer = timer;
        this.worker = new Worker(
                "event-handlers",
                MAX_QUEUED,
                () -> log.warn("agent: Dropping event: " + MAX_QUEUED + " events wait for slow event handlers"));
        configure(config);
    }

    /** Replaces the event handlers, starting with the next event. */
    void configure(AgentConfig config) {
        scripts = EventScript.parseAll(config.strings("event_handlers"));
    }

    List<EventScript> scripts() {
        return scripts;
    }

    /** Starts running handlers; earlier events are queued until then. */
    void start(SerfAgent agent) {
        this.agent.complete(agent);
    }

    /** Queues the handlers that match {@code event}. */
    void offer(SerfEvent event) {
        for (EventScript script : scripts)
            if (script.filter().matches(event)) worker.execute(() -> invoke(script.script(), event, agent.join()));
    }

    private void invoke(String script, SerfEvent event, SerfAgent agent) {
        try {
            ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", script).redirectErrorStream(true);
            builder.environment().putAll(environment(agent.self(), event));
            // The JDK closes the pipe of a process that exits, which would kill a daemon that the handler has started.
            List<Process> pipeline = ProcessBuilder.startPipeline(List.of(builder, new ProcessBuilder("cat")));
            Process process = pipeline.getFirst();
            HandlerOutput output = HandlerOutput.read(pipeline);
            ScheduledFuture<?> slow = timer.schedule(
                    () -> log.warn("agent: Script '" + script + "' slow, execution exceeding 1s"), 1, TimeUnit.SECONDS);
            try {
                Thread.startVirtualThread(() -> writeAndClose(process.getOutputStream(), stdin(event)));
                int status = process.waitFor();
                onExit(script, event, output.await(), status, agent);
            } finally {
                slow.cancel(false);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            log.error("agent: Error invoking script '" + script + "': " + e.getMessage());
        }
    }

    private void onExit(String script, SerfEvent event, HandlerOutput.Tail output, int status, SerfAgent agent) {
        long total = output.totalBytes();
        byte[] tail = output.bytes();
        if (total > tail.length)
            log.warn("agent: Script '" + script + "' generated " + total + " bytes of output, truncated to "
                    + tail.length);
        log.debug("agent: Event '" + eventType(event) + "' script output: " + new String(tail, StandardCharsets.UTF_8));
        if (status != 0) {
            log.error("agent: Error invoking script '" + script + "': exit status " + status);
            return;
        }
        if (!(event instanceof SerfEvent.QueryReceived query) || total == 0) return;
        agent.node().respond(query.key(), Bytes.of(tail)).whenComplete((done, failure) -> {
            if (failure != null)
                log.warn("agent: Failed to respond to query 'query: " + query.name() + "': "
                        + SerfAgent.reason(failure));
        });
    }

    private static Map<String, String> environment(SerfMember self, SerfEvent event) {
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("SERF_EVENT", eventType(event));
        variables.put("SERF_SELF_NAME", self.name());
        variables.put("SERF_SELF_ROLE", self.tags().getOrDefault("role", ""));
        self.tags()
                .forEach((key, value) ->
                        variables.put("SERF_TAG_" + key.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9_]", "_"), value));
        switch (event) {
            case SerfEvent.UserEventReceived user -> {
                variables.put("SERF_USER_EVENT", user.name());
                variables.put("SERF_USER_LTIME", Long.toUnsignedString(user.lTime()));
            }
            case SerfEvent.QueryReceived query -> {
                variables.put("SERF_QUERY_NAME", query.name());
                variables.put(
                        "SERF_QUERY_LTIME", Long.toUnsignedString(query.key().lTime()));
            }
            default -> {
                // member events go to standard input only
            }
        }
        // A peer may send NUL, which is not allowed in an environment variable.
        variables.replaceAll((key, value) -> value.replace("\0", ""));
        return variables;
    }

    /** Returns a handler's standard input: one line per member, or the payload. */
    static byte[] stdin(SerfEvent event) {
        return switch (event) {
            case SerfEvent.MembersChanged changed -> {
                StringBuilder lines = new StringBuilder();
                for (SerfEvent.MemberChange change : changed.members()) {
                    SerfMember member = change.member();
                    List<String> tags = new ArrayList<>();
                    member.tags().forEach((key, value) -> tags.add(key + "=" + value));
                    lines.append(escape(member.name())).append('\t');
                    lines.append(member.address().address().host()).append('\t');
                    lines.append(escape(member.tags().getOrDefault("role", ""))).append('\t');
                    lines.append(escape(String.join(",", tags))).append('\n');
                }
                yield lines.toString().getBytes(StandardCharsets.UTF_8);
            }
            case SerfEvent.UserEventReceived user -> withNewline(user.payload());
            case SerfEvent.QueryReceived query -> withNewline(query.payload());
            default -> new byte[0];
        };
    }

    private static String escape(String text) {
        return text.replace("\t", "\\t").replace("\n", "\\n");
    }

    private static byte[] withNewline(@Nullable Bytes payload) {
        if (payload == null || payload.size() == 0) return new byte[0];
        byte[] bytes = payload.array();
        if (bytes[bytes.length - 1] == '\n') return bytes;
        byte[] terminated = java.util.Arrays.copyOf(bytes, bytes.length + 1);
        terminated[bytes.length] = '\n';
        return terminated;
    }

    private static void writeAndClose(OutputStream out, byte[] bytes) {
        try (out) {
            out.write(bytes);
        } catch (IOException e) {
            // The handler did not read everything.
        }
    }

    /** Returns the value of {@code SERF_EVENT}. */
    static String eventType(SerfEvent event) {
        return switch (event) {
            case SerfEvent.MembersChanged changed -> changed.change().wireName();
            case SerfEvent.UserEventReceived ignored -> "user";
            case SerfEvent.QueryReceived ignored -> "query";
            default -> "";
        };
    }

    /** Discards queued handlers. A running one is not interrupted, since that may be unsafe. */
    @Override
    public void close() {
        worker.stop();
    }
}
