package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.SerfStats;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.node.SerfNode;
import dev.grapevine.serf.node.SerfQuery;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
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
 * The running agent: a node, its log, its tags file, and its event handlers. Its methods block until they are done.
 * Exceptions carry the real agent's texts.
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
     * An agent around a running node.
     *
     * @param handlers the list that the node's listener calls for events; the agent adds to it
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
            case SerfEvent.LogMessage(SerfEvent.LogLevel severity, String source, String text) ->
                log.log(
                        switch (severity) {
                            case DEBUG -> LogLevel.DEBUG;
                            case INFO -> LogLevel.INFO;
                            case WARN -> LogLevel.WARN;
                            case ERR -> LogLevel.ERR;
                        },
                        source + ": " + oneLine(text));
            case SerfEvent.MembersChanged changed ->
                received(changed, changed.change().wireName(), log, handlers);
            case SerfEvent.UserEventReceived user -> received(user, "user-event: " + user.name(), log, handlers);
            case SerfEvent.QueryReceived query -> received(query, "query: " + query.name(), log, handlers);
            case SerfEvent.WaitingForName(var holder, String waitingFor) ->
                log.warn("serf: our name is held by " + holder + ": waiting for " + waitingFor);
            case SerfEvent.NameRegained() -> log.info("serf: our name is ours again");
            case SerfEvent.Isolated(int knownOthers) ->
                log.warn("serf: isolated: none of " + knownOthers + " known members answers; trying on");
            case SerfEvent.Reconnected(String node) -> log.info("serf: no longer isolated: " + node + " answers");
            default -> {
                // the real agent does not log these
            }
        }
    }

    /** Strangers choose names, which must not look like lines of the log, nor steer a terminal. */
    private static String oneLine(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    private static void received(SerfEvent event, String text, AgentLog log, List<Consumer<SerfEvent>> handlers) {
        log.info("agent: Received event: " + oneLine(text));
        for (Consumer<SerfEvent> handler : handlers) handler.accept(event);
    }

    AgentLog log() {
        return log;
    }

    SerfNode node() {
        return node;
    }

    /** Adds a handler of member events, user events and queries, which must not block. */
    void addHandler(Consumer<SerfEvent> handler) {
        handlers.add(handler);
    }

    void removeHandler(Consumer<SerfEvent> handler) {
        handlers.remove(handler);
    }

    /** Adds a listener that receives the name of each counted event. */
    void whenCounted(Consumer<String> counter) {
        counters.add(counter);
    }

    /** Counts one of {@code name}. */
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
        String how = prune ? " (prune)" : "";
        log.info("agent: Force leaving node" + how + ": " + name);
        SerfCommand command = new SerfCommand.ForceLeave(name, prune);
        await("failed to remove node" + how, node.command(command, SerfCommand.Done.class));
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

    CompletableFuture<Void> respond(SerfEvent.QueryReceived query, @Nullable Bytes payload) {
        return node.respond(query.key(), payload);
    }

    /** Sends a key command to all members. */
    SerfCommand.KeyResult keys(SerfCommand command) throws UserError {
        return await(node.command(command, SerfCommand.KeyResult.class));
    }

    /** Deletes, then sets. */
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
            await(node.setTags(changed));
            tags = new LinkedHashMap<>(changed);
            if (tagsFile == null) return;
            try {
                // Written only now: a file with tags that the node refuses would keep the agent from starting again.
                PrivateFile.write(tagsFile, GoJson.of(GoJson.sorted(changed)));
            } catch (IOException failed) {
                String why = "Failed to write tags file: " + GoErrors.text(failed, "open", tagsFile);
                log.error("agent: " + why);
                throw new UserError(why);
            }
        }
    }

    List<SerfMember> members() {
        return node.members();
    }

    SerfMember self() {
        for (SerfMember member : members()) if (member.name().equals(node.name())) return member;
        throw new IllegalStateException("the node does not know itself");
    }

    Map<String, Map<String, String>> stats() {
        SerfStats figures = node.stats();
        Map<String, String> serf = new TreeMap<>();
        for (RecordComponent each : SerfStats.class.getRecordComponents())
            if (each.getType().isPrimitive()) serf.put(snakeCase(each.getName()), figure(figures, each));
        if (figures.coordinateResets() < 0) serf.remove("coordinate_resets");
        Map<String, String> handlerTexts = new TreeMap<>();
        for (EventScript script : scripts.scripts())
            handlerTexts.put(script.filter().event() + ":" + script.filter().name(), script.script());
        Map<String, Map<String, String>> sections = new TreeMap<>();
        sections.put("agent", Map.of("name", node.name()));
        sections.put("runtime", runtime());
        sections.put("serf", serf);
        sections.put("tags", figures.tags());
        sections.put("event_handlers", handlerTexts);
        return sections;
    }

    private static String snakeCase(String name) {
        StringBuilder text = new StringBuilder();
        for (char c : name.toCharArray())
            if (Character.isUpperCase(c)) text.append('_').append(Character.toLowerCase(c));
            else text.append(c);
        return text.toString();
    }

    private static String figure(SerfStats figures, RecordComponent component) {
        try {
            return String.valueOf(component.getAccessor().invoke(figures));
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Uses the real agent's names. Its goroutines are threads here. */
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
        runtime.put("goroutines", String.valueOf(threads()));
        return runtime;
    }

    /** Without JMX, which takes longer to load than an agent takes to start. */
    private static int threads() {
        ThreadGroup all = Thread.currentThread().getThreadGroup();
        while (all.getParent() != null) all = all.getParent();
        return all.activeCount();
    }

    /** Leaves the cluster gracefully. */
    void leave() throws UserError {
        log.info("agent: requesting graceful leave from Serf");
        left = true;
        await(node.leave());
    }

    /** Completes when the agent is closed. */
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

    /** As below; logs a failure first. */
    private <T> T await(String complaint, CompletableFuture<T> future) throws UserError {
        try {
            return await(future);
        } catch (UserError failed) {
            log.warn("agent: " + complaint + ": " + failed.why());
            throw failed;
        }
    }

    static <T> T await(CompletableFuture<T> future) throws UserError {
        try {
            return future.get();
        } catch (ExecutionException failed) {
            throw new UserError(reason(failed));
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
            throw new UserError("interrupted");
        }
    }

    /** The message inside a future's failure. */
    static String reason(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) cause = cause.getCause();
        return cause.getMessage() == null ? cause.toString() : cause.getMessage();
    }
}
