package dev.grapevine.sim.broadcast;

import dev.grapevine.sim.internal.Rng;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Plumtree (Leitão, Pereira, Rodrigues, SRDS 2007) over {@link PartialViews}, with one tree shared by all senders.
 * Eager links carry payloads and lazy links carry announcements (IHAVE). A duplicate payload prunes its link; a payload
 * that is announced but missing grafts the announcer's link. Each message takes one hop time plus up to 10 % jitter.
 */
public final class Plumtree {
    private static final long HOP = 1_000;
    private static final long GRAFT_TIMEOUT = 20 * HOP; // for an announced payload
    private static final long GRAFT_RETRY_TIMEOUT = 4 * HOP;
    private static final int OPTIMIZATION_THRESHOLD =
            7; // minimum saving for which a link replaces another: the paper's threshold for multiple senders

    private enum Kind {
        PAYLOAD,
        ANNOUNCEMENT,
        PRUNE,
        GRAFT,
        /** The node checks whether an announced payload has come. */
        CHECK
    }

    private record Event(long at, long order, Kind kind, int from, int to, int hops) {}

    private static final class Node {
        final Set<Integer> links = new LinkedHashSet<>();
        final Set<Integer> lazy = new LinkedHashSet<>(); // links outside the tree
        final ArrayDeque<Integer> announcers = new ArrayDeque<>();
        int hops = -1; // of the current message; -1 until it is received
        int parent = -1;
    }

    private final PartialViews views;
    private final RandomGenerator random;
    private final List<Node> nodes = new ArrayList<>();
    private final PriorityQueue<Event> queue =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
    private long now;
    private long order;
    private long payloads;
    private long control;

    public Plumtree(PartialViews views, long seed) {
        this.views = views;
        random = Rng.generator(seed);
        for (int i = 0; i < views.size(); i++) nodes.add(new Node());
        relink();
    }

    /** Adopts the overlay's current links. */
    public void relink() {
        for (int i = 0; i < nodes.size(); i++) {
            if (views.isDown(i)) continue;
            Node node = nodes.get(i);
            node.links.clear();
            for (int peer : views.neighbors(i)) node.links.add(peer);
            node.lazy.retainAll(node.links);
        }
    }

    /** Broadcasts one message and runs until the network is idle. */
    public BroadcastResult broadcast(int sender) {
        payloads = 0;
        control = 0;
        for (Node node : nodes) {
            node.hops = -1;
            node.announcers.clear();
        }
        deliver(sender, -1, 0);
        for (Event event; (event = queue.poll()) != null; ) {
            now = event.at();
            if (!views.isDown(event.to())) handle(event);
        }
        int live = 0;
        int reached = 0;
        int lastHop = 0;
        long hops = 0;
        for (int i = 0; i < nodes.size(); i++) {
            if (views.isDown(i)) continue;
            live++;
            if (nodes.get(i).hops < 0) continue;
            reached++;
            hops += nodes.get(i).hops;
            lastHop = Math.max(lastHop, nodes.get(i).hops);
        }
        return new BroadcastResult(live, reached, payloads, control, lastHop, hops);
    }

    private void handle(Event event) {
        int self = event.to();
        int from = event.from();
        Node node = nodes.get(self);
        switch (event.kind()) {
            case PAYLOAD -> {
                if (node.hops < 0) {
                    node.lazy.remove(from);
                    deliver(self, from, event.hops() + 1);
                } else {
                    node.lazy.add(from);
                    send(Kind.PRUNE, self, from);
                }
            }
            case ANNOUNCEMENT -> {
                if (node.hops < 0) {
                    if (node.announcers.isEmpty()) schedule(GRAFT_TIMEOUT, Kind.CHECK, self, self, 0);
                    node.announcers.add(from);
                } else if (node.hops - event.hops() - 1 >= OPTIMIZATION_THRESHOLD && node.lazy.remove(from)) {
                    send(Kind.GRAFT, self, from);
                    node.lazy.add(node.parent);
                    send(Kind.PRUNE, self, node.parent);
                    node.parent = from;
                }
            }
            case PRUNE -> node.lazy.add(from);
            case GRAFT -> {
                node.lazy.remove(from);
                if (event.hops() < 0 && node.hops >= 0) send(Kind.PAYLOAD, self, from);
            }
            case CHECK -> {
                if (node.hops >= 0 || node.announcers.isEmpty()) return;
                int first = node.announcers.remove();
                node.lazy.remove(first);
                send(Kind.GRAFT, self, first);
                schedule(GRAFT_RETRY_TIMEOUT, Kind.CHECK, self, self, 0);
            }
        }
    }

    private void deliver(int self, int from, int hops) {
        Node node = nodes.get(self);
        node.hops = hops;
        node.parent = from;
        for (int peer : node.links)
            if (peer != from) send(node.lazy.contains(peer) ? Kind.ANNOUNCEMENT : Kind.PAYLOAD, self, peer);
    }

    /** Sends a message that carries the sender's hop count, which is -1 if the sender lacks the payload. */
    private void send(Kind kind, int from, int to) {
        if (kind == Kind.PAYLOAD) payloads++;
        else control++;
        schedule(HOP + random.nextLong(HOP / 10), kind, from, to, nodes.get(from).hops);
    }

    private void schedule(long delay, Kind kind, int from, int to, int hops) {
        queue.add(new Event(now + delay, order++, kind, from, to, hops));
    }
}
