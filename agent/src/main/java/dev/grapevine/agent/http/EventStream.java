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

/** Streams cluster events to browsers and {@code curl} as server-sent events. */
public final class EventStream {
    static final List<String> PATH = List.of("v1", "events");
    private static final int MAX_RECENT = 256;
    private static final int MAX_SUBSCRIBERS = 100;
    private static final int MAX_BACKLOG = 1_000; // per subscriber; a slower one is disconnected

    private record Entry(long id, String type, ClusterEvent event) {
        String text() {
            return "id: " + id + "\nevent: " + type + "\ndata: " + Json.text(event) + "\n\n";
        }
    }

    private final CopyOnWriteArrayList<ArrayBlockingQueue<Entry>> subscribers = new CopyOnWriteArrayList<>();
    private final ArrayDeque<Entry> recent = new ArrayDeque<>(); // guarded by this
    private long lastId = System.currentTimeMillis(); // exceeds the ids issued before a restart; guarded by this

    /**
     * Sends an event to all subscribers.
     *
     * @param type the SSE event type: {@code member}, {@code service}, {@code state} or {@code event}
     */
    public synchronized void publish(String type, ClusterEvent event) {
        Entry entry = new Entry(++lastId, type, event);
        recent.add(entry);
        if (recent.size() > MAX_RECENT) recent.remove();
        for (ArrayBlockingQueue<Entry> queue : subscribers) if (!queue.offer(entry)) subscribers.remove(queue);
    }

    /**
     * Adds a subscriber and replays the recent events, starting after its {@code Last-Event-ID} if it is reconnecting.
     */
    private synchronized ArrayBlockingQueue<Entry> subscribe(HttpExchange exchange) {
        if (subscribers.size() >= MAX_SUBSCRIBERS) throw new HttpException(429, "too many event subscribers");
        String header = exchange.getRequestHeaders().getFirst("Last-Event-ID");
        long lastSeenId = header != null && header.matches("[0-9]{1,18}") ? Long.parseLong(header) : 0;
        ArrayBlockingQueue<Entry> queue = new ArrayBlockingQueue<>(MAX_BACKLOG);
        for (Entry entry : recent) if (entry.id() > lastSeenId) queue.add(entry);
        subscribers.add(queue);
        return queue;
    }

    /** Streams events until the client disconnects or falls too far behind. */
    void stream(HttpExchange exchange) throws IOException {
        ArrayBlockingQueue<Entry> queue = subscribe(exchange);
        try (OutputStream out = exchange.getResponseBody()) {
            exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(200, 0);
            out.write(": cluster events\n\n".getBytes(StandardCharsets.UTF_8));
            out.flush();
            while (subscribers.contains(queue)) {
                Entry next = queue.poll(15, TimeUnit.SECONDS);
                out.write((next == null ? ":\n\n" : next.text()).getBytes(StandardCharsets.UTF_8));
                out.flush();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            subscribers.remove(queue);
        }
    }
}
