package dev.grapevine.agent.http;

import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Streams cluster events to browsers and {@code curl} as server-sent events. */
public final class EventStream implements Handler {
    private static final int MAX_RECENT = 256;
    private static final int MAX_SUBSCRIBERS = 100;
    private static final int MAX_BACKLOG = 1_000; // per subscriber; a slower one is disconnected

    private record Entry(long id, String type, Record event) {
        String text() {
            return "id: " + id + "\nevent: " + type + "\ndata: " + Json.writeString(event) + "\n\n";
        }
    }

    private final CopyOnWriteArrayList<ArrayBlockingQueue<Entry>> subscribers = new CopyOnWriteArrayList<>();
    private final ArrayDeque<Entry> recent = new ArrayDeque<>(); // guarded by this
    private long lastId = System.currentTimeMillis(); // exceeds the ids issued before a restart; guarded by this

    /**
     * Sends an event to all subscribers.
     *
     * @param type the SSE event type: {@code member}, {@code service}, {@code state} or {@code event}
     * @param event a {@link ClusterEvent}, or a record that adds fields to one
     */
    public synchronized void publish(String type, Record event) {
        Entry entry = new Entry(++lastId, type, event);
        recent.add(entry);
        if (recent.size() > MAX_RECENT) recent.remove();
        for (ArrayBlockingQueue<Entry> queue : subscribers) if (!queue.offer(entry)) subscribers.remove(queue);
    }

    /**
     * Adds a subscriber and replays the recent events, starting after its {@code Last-Event-ID} if it is reconnecting.
     */
    private synchronized ArrayBlockingQueue<Entry> subscribe(Context context) {
        if (subscribers.size() >= MAX_SUBSCRIBERS) throw new HttpException(429, "too many event subscribers");
        String header = context.header("Last-Event-ID");
        long lastSeenId = header != null && header.matches("[0-9]{1,18}") ? Long.parseLong(header) : 0;
        ArrayBlockingQueue<Entry> queue = new ArrayBlockingQueue<>(MAX_BACKLOG);
        for (Entry entry : recent) if (entry.id() > lastSeenId) queue.add(entry);
        subscribers.add(queue);
        return queue;
    }

    /** Streams events until the client disconnects or falls too far behind. */
    @Override
    public void handle(Context context) {
        ArrayBlockingQueue<Entry> queue = subscribe(context);
        try (OutputStream out = context.res().getOutputStream()) {
            context.header("Content-Type", "text/event-stream");
            context.header("Cache-Control", "no-store");

            out.write(": cluster events\n\n".getBytes(StandardCharsets.UTF_8));
            out.flush();
            while (subscribers.contains(queue)) {
                Entry next = queue.poll(15, TimeUnit.SECONDS);
                out.write((next == null ? ":\n\n" : next.text()).getBytes(StandardCharsets.UTF_8));
                out.flush();
            }
        } catch (IOException disconnected) {
            // The usual end of a stream.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            subscribers.remove(queue);
        }
    }
}
