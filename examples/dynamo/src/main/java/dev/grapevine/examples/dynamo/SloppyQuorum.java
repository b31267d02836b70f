package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One request to the first N healthy nodes of a preference list (section 4.6). When one of them fails to answer, the next
 * in the list is asked instead, so a quorum needs enough nodes but no particular ones.
 *
 * @param <T> the type of the responses
 */
final class SloppyQuorum<T> {
    private final Queue<String> notAsked;
    private final Function<String, CompletableFuture<T>> request;
    private final int needed;
    private final SortedMap<String, T> responses = new TreeMap<>();
    private final List<String> failures = new ArrayList<>();
    private final CompletableFuture<Map<String, T>> decided;
    private final CompletableFuture<Map<String, T>> finished;
    private int openPlaces;

    /** Sends the requests. */
    SloppyQuorum(
            Grapevine node, List<String> nodes, int n, int needed, Function<String, CompletableFuture<T>> request) {
        this.notAsked = new ArrayDeque<>(nodes);
        this.request = request;
        this.needed = needed;
        decided = node.newFuture();
        finished = node.newFuture();
        openPlaces = n;
        for (int i = 0; i < n; i++) askNext();
    }

    /** Waits for as many responses as are needed, and returns them by node. The other requests go on. */
    Map<String, T> await() {
        Map<String, T> result = decided.join();
        if (result.size() < needed) throw new UnavailableException(describeFailure());
        return result;
    }

    /** Returns all responses, once no more are to come. */
    CompletableFuture<Map<String, T>> finished() {
        return finished;
    }

    private synchronized void askNext() {
        String next = notAsked.poll();
        if (next == null) closePlace();
        else
            request.apply(next).whenComplete((response, error) -> {
                if (error == null) onResponse(next, response);
                else onFailure(error);
            });
    }

    private synchronized void onResponse(String node, T response) {
        responses.put(node, response);
        if (responses.size() == needed) decided.complete(new TreeMap<>(responses));
        closePlace();
    }

    private synchronized void onFailure(Throwable error) {
        failures.add(Peers.reason(error));
        askNext();
    }

    private void closePlace() {
        if (--openPlaces > 0) return;
        decided.complete(responses);
        finished.complete(responses);
    }

    private synchronized String describeFailure() {
        return "needed " + needed + " nodes, but only " + responses.keySet() + " answered; "
                + (failures.isEmpty() ? "no other node is up" : String.join("; ", failures));
    }
}
