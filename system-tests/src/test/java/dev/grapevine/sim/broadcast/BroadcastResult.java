package dev.grapevine.sim.broadcast;

import java.util.random.RandomGenerator;

/**
 * The coverage and cost of one broadcast.
 *
 * @param live nodes that could receive it, including the sender
 * @param reached nodes that did, including the sender
 * @param payloads payload messages sent
 * @param control control messages sent
 * @param lastHop the longest delivery path
 * @param hops the sum of all delivery path lengths
 */
public record BroadcastResult(int live, int reached, long payloads, long control, int lastHop, long hops) {
    /** Returns the fraction of the other live nodes that received the message. */
    public double coverage() {
        return live <= 1 ? 1 : (reached - 1) / (double) (live - 1);
    }

    public double payloadsPerDelivery() {
        return payloads / (double) Math.max(1, reached - 1);
    }

    public double controlPerDelivery() {
        return control / (double) Math.max(1, reached - 1);
    }

    public double meanHops() {
        return hops / (double) Math.max(1, reached - 1);
    }

    /** Floods the overlay: each node forwards the message once, to all neighbors except its sender. */
    public static BroadcastResult flood(PartialViews views, int sender) {
        int[][] to = new int[views.size()][];
        for (int i = 0; i < to.length; i++) to[i] = views.isDown(i) ? new int[0] : views.neighbors(i);
        return spread(views, sender, (node, from) -> to[node]);
    }

    /** Runs infect-and-die over a full view: each node forwards the message once, to {@code fanout} random members. */
    public static BroadcastResult push(PartialViews views, int sender, int fanout, RandomGenerator random) {
        return spread(views, sender, (node, from) -> {
            int[] targets = new int[fanout];
            for (int i = 0; i < fanout; i++) {
                int other = random.nextInt(views.size() - 1);
                targets[i] = other < node ? other : other + 1;
            }
            return targets;
        });
    }

    private interface Targets {
        int[] of(int node, int from);
    }

    private static BroadcastResult spread(PartialViews views, int sender, Targets targets) {
        int size = views.size();
        int[] hop = new int[size]; // plus one; 0 for not reached
        int[] from = new int[size];
        int[] queue = new int[size];
        int head = 0;
        int tail = 0;
        long payloads = 0;
        long hops = 0;
        int live = 0;
        for (int i = 0; i < size; i++) if (!views.isDown(i)) live++;
        hop[sender] = 1;
        from[sender] = -1;
        queue[tail++] = sender;
        int lastHop = 0;
        while (head < tail) {
            int node = queue[head++];
            for (int to : targets.of(node, from[node])) {
                if (to == from[node]) continue;
                payloads++;
                if (views.isDown(to) || hop[to] != 0) continue;
                hop[to] = hop[node] + 1;
                from[to] = node;
                hops += hop[node];
                lastHop = Math.max(lastHop, hop[node]);
                queue[tail++] = to;
            }
        }
        return new BroadcastResult(live, tail, payloads, 0, lastHop, hops);
    }
}
