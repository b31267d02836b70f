package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.msgpack.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs event handlers one after another on a thread of their own, so that a slow handler delays only other handlers.
 * The number of waiting events is bounded; more are dropped with a warning.
 */
final class ScriptRunner implements AutoCloseable {
    private static final int MAX_WAITING = 4_096;
    private static final int MAX_OUTPUT_BYTES = 8 << 10;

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
                MAX_WAITING,
                () -> log.warn("agent: Dropping event: " + MAX_WAITING + " events wait for slow event handlers"));
        configure(config);
    }

    /** Takes the event handlers of a configuration, from the next event on. */
    void configure(AgentConfig config) {
        scripts = EventScript.parseAll(config.texts("event_handlers"));
    }

    List<EventScript> scripts() {
        return scripts;
    }

    /** Begins to run handlers; until then events wait. */
    void start(SerfAgent agent) {
        this.agent.complete(agent);
    }

    /** Runs the handlers for {@code event} after those of earlier events. */
    void offer(SerfEvent event) {
        for (EventScript script : scripts)
            if (script.filter().passes(event)) worker.execute(() -> invoke(script.script(), event, agent.join()));
    }

    private void invoke(String script, SerfEvent event, SerfAgent agent) {
        Path output = null;
        try {
            // Into a file: a daemon that the handler leaves behind keeps its output open, and a pipe would never end.
            output = Files.createTempFile("serf-handler", null);
            ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", script)
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile());
            environment(builder.environment(), agent.self(), event);
            Process process = builder.start();
            ScheduledFuture<?> slow = timer.schedule(
                    () -> log.warn("agent: Script '" + script + "' slow, execution exceeding 1s"), 1, TimeUnit.SECONDS);
            try {
                Thread.startVirtualThread(() -> feed(process.getOutputStream(), stdin(event)));
                int status = process.waitFor();
                finished(script, event, output, status, agent);
            } finally {
                slow.cancel(false);
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        } catch (IOException failed) {
            log.error("agent: Error invoking script '" + script + "': " + failed.getMessage());
        } finally {
            if (output != null) output.toFile().delete();
        }
    }

    private void finished(String script, SerfEvent event, Path output, int status, SerfAgent agent) throws IOException {
        byte[] kept;
        long total;
        try (FileChannel file = FileChannel.open(output)) {
            total = file.size();
            ByteBuffer end = ByteBuffer.allocate((int) Math.min(total, MAX_OUTPUT_BYTES));
            file.position(total - end.capacity());
            while (end.hasRemaining() && file.read(end) >= 0) continue;
            kept = end.array();
        }
        if (total > kept.length)
            log.warn("agent: Script '" + script + "' generated " + total + " bytes of output, truncated to "
                    + kept.length);
        log.debug("agent: Event '" + word(event) + "' script output: " + new String(kept, StandardCharsets.UTF_8));
        if (status != 0) {
            log.error("agent: Error invoking script '" + script + "': exit status " + status);
            return;
        }
        if (!(event instanceof SerfEvent.QueryReceived query) || total == 0) return;
        agent.respond(query, Bytes.of(kept)).whenComplete((done, failure) -> {
            if (failure != null)
                log.warn("agent: Failed to respond to query 'query: " + query.name() + "': "
                        + SerfAgent.reason(failure));
        });
    }

    private static void environment(Map<String, String> to, SerfMember self, SerfEvent event) {
        to.put("SERF_EVENT", word(event));
        to.put("SERF_SELF_NAME", self.name());
        to.put("SERF_SELF_ROLE", self.tags().getOrDefault("role", ""));
        self.tags()
                .forEach((key, value) ->
                        to.put("SERF_TAG_" + key.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9_]", "_"), value));
        switch (event) {
            case SerfEvent.UserEventReceived user -> {
                to.put("SERF_USER_EVENT", user.name());
                to.put("SERF_USER_LTIME", Long.toUnsignedString(user.lTime()));
            }
            case SerfEvent.QueryReceived query -> {
                to.put("SERF_QUERY_NAME", query.name());
                to.put("SERF_QUERY_LTIME", Long.toUnsignedString(query.key().lTime()));
            }
            default -> {
                // member events go to standard input only
            }
        }
        // A peer may send a NUL, which an environment cannot hold.
        to.replaceAll((key, value) -> value.replace("\0", ""));
    }

    /** The standard input of a handler: a line for each member, or the payload. */
    static byte[] stdin(SerfEvent event) {
        return switch (event) {
            case SerfEvent.MembersChanged changed -> {
                StringBuilder lines = new StringBuilder();
                for (SerfEvent.MemberChange each : changed.members()) {
                    SerfMember member = each.member();
                    List<String> tags = new ArrayList<>();
                    member.tags().forEach((key, value) -> tags.add(key + "=" + value));
                    lines.append(clean(member.name())).append('\t');
                    lines.append(member.address().address().host()).append('\t');
                    lines.append(clean(member.tags().getOrDefault("role", ""))).append('\t');
                    lines.append(clean(String.join(",", tags))).append('\n');
                }
                yield lines.toString().getBytes(StandardCharsets.UTF_8);
            }
            case SerfEvent.UserEventReceived user -> withLineEnd(user.payload());
            case SerfEvent.QueryReceived query -> withLineEnd(query.payload());
            default -> new byte[0];
        };
    }

    private static String clean(String text) {
        return text.replace("\t", "\\t").replace("\n", "\\n");
    }

    private static byte[] withLineEnd(@Nullable Bytes payload) {
        if (payload == null || payload.size() == 0) return new byte[0];
        byte[] bytes = payload.array();
        if (bytes[bytes.length - 1] == '\n') return bytes;
        byte[] longer = java.util.Arrays.copyOf(bytes, bytes.length + 1);
        longer[bytes.length] = '\n';
        return longer;
    }

    private static void feed(OutputStream to, byte[] bytes) {
        try (to) {
            to.write(bytes);
        } catch (IOException deaf) {
            // The handler did not read everything.
        }
    }

    /** The event's type as handlers see it. */
    static String word(SerfEvent event) {
        return switch (event) {
            case SerfEvent.MembersChanged changed -> changed.change().wireName();
            case SerfEvent.UserEventReceived ignored -> "user";
            case SerfEvent.QueryReceived ignored -> "query";
            default -> "";
        };
    }

    /**
     * Starts no more handlers. A running one continues, because it may be doing something that must not be cut short.
     */
    @Override
    public void close() {
        worker.stop();
    }
}
