package dev.grapevine.inspect;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** The outcome of asking members in parallel, by name. One that fails does not hide the others. */
public record Responses<T>(TreeMap<String, T> byName, TreeMap<String, String> errors) {
    /** A socket's own timeout starts again with every byte, so it does not end a response that trickles in. */
    private static final Duration LIMIT = Duration.ofSeconds(45);

    /** A request to one member. */
    @FunctionalInterface
    public interface Request<A, T> {
        T send(String name, A member) throws IOException, InterruptedException;
    }

    public Responses() {
        this(new TreeMap<>(), new TreeMap<>());
    }

    public static <A, T> Responses<T> of(Map<String, A> members, Request<A, T> request) throws InterruptedException {
        Responses<T> responses = new Responses<>();
        responses.ask(members, request);
        return responses;
    }

    /** Adds the outcome for each of these members. */
    public <A> void ask(Map<String, A> members, Request<A, T> request) throws InterruptedException {
        ask(members, request, LIMIT);
    }

    <A> void ask(Map<String, A> members, Request<A, T> request, Duration limit) throws InterruptedException {
        Map<String, Callable<T>> tasks = new TreeMap<>();
        members.forEach((name, member) -> tasks.put(name, () -> request.send(name, member)));
        // Virtual threads, because an interrupt ends their socket operations.
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Iterator<Future<T>> results = threads.invokeAll(tasks.values(), limit.toNanos(), TimeUnit.NANOSECONDS)
                    .iterator();
            for (String name : tasks.keySet())
                try {
                    byName.put(name, results.next().get());
                } catch (CancellationException e) {
                    errors.put(name, "no complete response within " + limit.toSeconds() + " s");
                } catch (ExecutionException e) {
                    errors.put(
                            name,
                            String.valueOf(
                                    Objects.requireNonNullElse(e.getCause(), e).getMessage()));
                }
        }
    }

    public boolean contains(String name) {
        return byName.containsKey(name) || errors.containsKey(name);
    }

    public int size() {
        return byName.size() + errors.size();
    }

    /** Reports each distinct error once: first who had it, then its text. */
    public void forEachError(BiConsumer<String, String> action) {
        Map<String, List<String>> names = new LinkedHashMap<>();
        errors.forEach((name, error) ->
                names.computeIfAbsent(error, absent -> new ArrayList<>()).add(name));
        names.forEach((error, members) -> action.accept(MemberNames.abbreviate(members), error));
    }
}
