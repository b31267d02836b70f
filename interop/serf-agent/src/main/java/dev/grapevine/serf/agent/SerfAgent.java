package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.SerfStats;
import dev.grapevine.serf.node.SerfNode;
import dev.grapevine.serf.node.SerfQuery;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The running agent: a node with its log, tags file and event handlers. Methods block until they are done, and error
 * messages follow Serf's.
 */
final class SerfAgent implements AutoCloseable {
    private final SerfNode node;
    private final AgentLog log;
    private final @Nullable Path tagsFile;
    private final CopyOnWriteArrayList<Consumer<SerfEvent>> handlers;
    private final ScriptRunner scripts;
    private final CompletableFuture<Void> shutdown = new CompletableFuture<>();
    private final Object tagsLock = new Object();
    private Map<String, String> tags;
    private final CopyOnWriteArrayList<Consumer<String>> counters = new CopyOnWriteArrayList<>();
    private boolean closing;
    private volatile boolean left;

    /**
     * Wraps a running node.
     *
     * @param handlers the list that the node's listener dispatches to; the agent adds to it
     */
    SerfAgent(
            SerfNode node,
            AgentLog log,
            Map<String, String> tags,
            @Nullable Path tagsFile,
            CopyOnWriteArrayList<Consumer<SerfEvent>> handlers,
            ScriptRunner scripts) {
        this.node = node;
        this.log = log;
        this.tags = new LinkedHashMap<>(tags);
        this.tagsFile = tagsFile;
        this.handlers = handlers;
        this.scripts = scripts;
    }

    /** Logs an event of the node, and passes member events, user events and queries to the handlers. */
    static void onEvent(SerfEvent event, AgentLog log, List<Consumer<SerfEvent>> handlers) {
        switch (event) {
            case SerfEvent.LogMessage(SerfEvent.LogLevel level, String source, String text) ->
                log.log(LogLevel.valueOf(level.name()), source + ": " + sanitize(text));
            case SerfEvent.MembersChanged changed ->
                dispatch(changed, changed.change().wireName(), log, handlers);
            case SerfEvent.UserEventReceived user -> dispatch(user, "user-event: " + user.name(), log, handlers);
            case SerfEvent.QueryReceived query -> dispatch(query, "query: " + query.name(), log, handlers);
            case SerfEvent.WaitingForName(var holder, String waitingFor) ->
                log.warn("serf: our name is held by " + holder + ": waiting for " + waitingFor);
            case SerfEvent.NameRegained() -> log.info("serf: our name is ours again");
            case SerfEvent.Isolated(int knownOthers) ->
                log.warn("serf: isolated: none of " + knownOthers + " known members is reachable; retrying");
            case SerfEvent.Reconnected(String node) -> log.info("serf: no longer isolated: " + node + " is reachable");
            default -> {
                // Serf does not log the others
            }
        }
    }

    /**
     * Replaces control characters, so that a name chosen by a peer cannot forge log lines or inject terminal escapes.
     */
    private static String sanitize(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    private static void dispatch(SerfEvent event, String text, AgentLog log, List<Consumer<SerfEvent>> handlers) {
        log.info("agent: Received event: " + sanitize(text));
        for (Consumer<SerfEvent> handler : handlers) handler.accept(event);
    }

    AgentLog log() {
        return log;
    }

    SerfNode node() {
        return node;
    }

    /** Adds a handler for member events, user events and queries. It must not block. */
    void addHandler(Consumer<SerfEvent> handler) {
        handlers.add(handler);
    }

    void removeHandler(Consumer<SerfEvent> handler) {
        handlers.remove(handler);
    }

    /** Adds a listener that receives the name of each incremented counter. */
    void onCount(Consumer<String> counter) {
        counters.add(counter);
    }

    /** Increments a counter. */
    void count(String name) {
        for (Consumer<String> counter : counters) counter.accept(name);
    }

    int join(List<String> addresses, boolean replay) throws UserError {
        log.info("agent: joining: [" + String.join(" ", addresses) + "] replay: " + replay);
        int reached = await("error joining", node.join(addresses, !replay)).reached();
        log.info("agent: joined: " + reached + " nodes");
        return reached;
    }

    void forceLeave(String name, boolean prune) throws UserError {
        String suffix = prune ? " (prune)" : "";
        log.info("agent: Force leaving node" + suffix + ": " + name);
        SerfCommand command = new SerfCommand.ForceLeave(name, prune);
        await("failed to remove node" + suffix, node.command(command, SerfCommand.Done.class));
    }

    void userEvent(String name, @Nullable Bytes payload, boolean coalesce) throws UserError {
        log.debug("agent: Requesting user event send: " + name + ". Coalesced: " + coalesce + ". Payload: "
                + quoted(payload));
        SerfCommand command = new SerfCommand.SendUserEvent(name, payload, coalesce);
        await("failed to send user event", node.command(command, Long.class));
    }

    SerfQuery query(SerfCommand.Query query, SerfQuery.Listener listener) throws UserError {
        boolean ping = query.name().equals("_serf_ping")
                && (query.payload() == null || query.payload().size() == 0);
        if (query.name().startsWith("_serf_") && !ping)
            throw new UserError("Queries cannot contain the '_serf_' prefix");
        log.debug("agent: Requesting query send: " + query.name() + ". Payload: " + quoted(query.payload()));
        return await("failed to start user query", node.query(query, listener));
    }

    private static String quoted(@Nullable Bytes payload) {
        return GoFlags.quoted(payload == null ? "" : payload.asString());
    }

    /** Deletes tags, then sets tags. */
    void updateTags(Map<String, String> set, List<String> delete) throws UserError {
        synchronized (tagsLock) {
            Map<String, String> changed = new LinkedHashMap<>(tags);
            delete.forEach(changed::remove);
            changed.putAll(set);
            setTags(changed);
        }
    }

    /** Replaces all tags, in the tags file too. */
    void setTags(Map<String, String> changed) throws UserError {
        synchronized (tagsLock) {
            try {
                await(node.setTags(changed));
            } catch (IllegalArgumentException e) { // Serf reports tags that are too large like any other failure
                throw new UserError(reason(e));
            }
            tags = new LinkedHashMap<>(changed);
            if (tagsFile == null) return;
            try {
                // Write only after the node accepted the tags; a file with invalid tags would prevent a restart.
                PrivateFile.write(tagsFile, GoJson.of(new TreeMap<>(changed)));
            } catch (IOException e) {
                String message = "Failed to write tags file: " + JsonFiles.describe(e, tagsFile);
                log.error("agent: " + message);
                throw new UserError(message);
            }
        }
    }

    SerfMember self() {
        for (SerfMember member : node.members()) if (member.name().equals(node.name())) return member;
        throw new IllegalStateException("the local node is missing from the member list");
    }

    Map<String, Map<String, String>> stats() {
        SerfStats stats = node.stats();
        Map<String, String> serf = new TreeMap<>();
        for (RecordComponent component : SerfStats.class.getRecordComponents())
            if (component.getType().isPrimitive()) serf.put(snakeCase(component.getName()), valueOf(stats, component));
        if (stats.coordinateResets() < 0) serf.remove("coordinate_resets");
        Map<String, String> handlerTexts = new TreeMap<>();
        for (EventScript script : scripts.scripts())
            handlerTexts.put(script.filter().event() + ":" + script.filter().name(), script.script());
        Map<String, Map<String, String>> sections = new TreeMap<>();
        sections.put("agent", Map.of("name", node.name()));
        sections.put("runtime", runtime());
        sections.put("serf", serf);
        sections.put("tags", stats.tags());
        sections.put("event_handlers", handlerTexts);
        return sections;
    }

    private static String snakeCase(String name) {
        return name.replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
    }

    private static String valueOf(SerfStats stats, RecordComponent component) {
        try {
            return String.valueOf(component.getAccessor().invoke(stats));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the runtime section with Serf's keys; threads are reported as goroutines. */
    private static Map<String, String> runtime() {
        Map<String, String> runtime = new TreeMap<>();
        String os = System.getProperty("os.name", "").toLowerCase(Locale.ROOT);
        runtime.put("os", os.startsWith("mac") ? "darwin" : os);
        String arch = System.getProperty("os.arch", "");
        runtime.put("arch", arch.equals("aarch64") ? "arm64" : arch);
        runtime.put("version", "java" + Runtime.version().feature());
        String processors = String.valueOf(Runtime.getRuntime().availableProcessors());
        runtime.put("max_procs", processors);
        runtime.put("cpu_count", processors);
        runtime.put(
                "goroutines", String.valueOf(ManagementFactory.getThreadMXBean().getThreadCount()));
        return runtime;
    }

    /**
     * Decodes an encryption key.
     *
     * @throws UserError unless it is padded base64, as Serf requires
     */
    static Bytes decodeKey(String base64, String errorPrefix) throws UserError {
        if (base64.length() % 4 != 0)
            throw new UserError(errorPrefix + "invalid base64: length is not a multiple of 4");
        try {
            return Bytes.of(Base64.getDecoder().decode(base64));
        } catch (IllegalArgumentException e) {
            throw new UserError(errorPrefix + "invalid base64: " + e.getMessage());
        }
    }

    /** Leaves the cluster gracefully. */
    void leave() throws UserError {
        log.info("agent: requesting graceful leave from Serf");
        left = true;
        await(node.leave());
    }

    /** Returns a future that completes when the agent is closed. */
    CompletableFuture<Void> shutdown() {
        return shutdown;
    }

    @Override
    public void close() {
        synchronized (this) {
            if (closing) return;
            closing = true;
        }
        log.info("agent: requesting serf shutdown");
        if (!left) log.warn("serf: Shutdown without a Leave");
        node.close();
        log.info("agent: shutdown complete");
        shutdown.complete(null);
    }

    /** Waits for {@code future} and logs a failure before throwing it. */
    private <T> T await(String errorPrefix, CompletableFuture<T> future) throws UserError {
        try {
            return await(future);
        } catch (UserError e) {
            log.warn("agent: " + errorPrefix + ": " + e.reason());
            throw e;
        }
    }

    static <T> T await(CompletableFuture<T> future) throws UserError {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new UserError(reason(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UserError("interrupted");
        }
    }

    /** Returns the message of the cause of a failed future. */
    static String reason(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) cause = cause.getCause();
        return cause.getMessage() == null ? cause.toString() : cause.getMessage();
    }
}
