package dev.grapevine.agent.http;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Lets a browser or {@code curl} follow what happens, as server-sent events. */
public final class EventStream {
    static final List<String> PATH = List.of("v1", "events");
    private static final int KEPT = 256;
    private static final int MOST_WATCHERS = 100;
    private static final int MOST_WAITING = 1_000; // for one watcher that reads slowly

    private record Entry(long id, String type, ClusterEvent event) {
        String text() {
            return "id: " + id + "\nevent: " + type + "\ndata: " + Json.text(event) + "\n\n";
        }
    }

    private final CopyOnWriteArrayList<ArrayBlockingQueue<Entry>> watchers = new CopyOnWriteArrayList<>();
    private final ArrayDeque<Entry> recent = new ArrayDeque<>(); // guarded by this
    private long lastId = System.currentTimeMillis(); // above those before a restart; guarded by this

    /** @param type what it happened to: {@code member}, {@code service}, {@code state}, or else {@code event} */
    public synchronized void publish(String type, ClusterEvent event) {
        Entry entry = new Entry(++lastId, type, event);
        recent.add(entry);
        if (recent.size() > KEPT) recent.remove();
        for (ArrayBlockingQueue<Entry> each : watchers) if (!each.offer(entry)) watchers.remove(each);
    }

    /** Begins with the last events; for a client that comes again, with those that it has missed. */
    private synchronized ArrayBlockingQueue<Entry> watch(HttpExchange exchange) {
        if (watchers.size() >= MOST_WATCHERS) throw new HttpException(429, "too many programs watch the events");
        String last = exchange.getRequestHeaders().getFirst("Last-Event-ID");
        long known = last != null && last.matches("[0-9]{1,18}") ? Long.parseLong(last) : 0;
        ArrayBlockingQueue<Entry> queue = new ArrayBlockingQueue<>(MOST_WAITING);
        for (Entry each : recent) if (each.id() > known) queue.add(each);
        watchers.add(queue);
        return queue;
    }

    /** Sends the last events and each new one to the client until it goes away, or reads too slowly. */
    void stream(HttpExchange exchange) throws IOException {
        ArrayBlockingQueue<Entry> queue = watch(exchange);
        try (OutputStream out = exchange.getResponseBody()) {
            exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(200, 0);
            out.write(": the events of this cluster\n\n".getBytes(StandardCharsets.UTF_8));
            out.flush();
            while (watchers.contains(queue)) {
                Entry next = queue.poll(15, TimeUnit.SECONDS);
                out.write((next == null ? ":\n\n" : next.text()).getBytes(StandardCharsets.UTF_8));
                out.flush();
            }
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        } finally {
            watchers.remove(queue);
        }
    }
}
