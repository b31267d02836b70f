package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.core.Address;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides which acks carry the local coordinate. Serf sends it with every ack, which makes up most of an idle node's
 * traffic. Here it is sent if the prober has not received it yet, if it has moved by more than its error estimate, if
 * the error has halved, and otherwise with every eighth ack to cover packet loss.
 */
final class CoordinateThrottle {
    private static final int MAX_PROBERS = 4096;
    private static final int SEND_EVERY = 8;
    private static final double MIN_MOVE_SECONDS = 0.001;
    private static final double MIN_MOVE_FRACTION = 0.1;

    private record Sent(Coordinate coordinate, int acksSince) {}

    private final Map<Address, Sent> sent = new LinkedHashMap<>(); // least recently used first

    /** Returns whether the ack to {@code prober} should carry {@code local}, and if so records it as sent. */
    boolean shouldSend(Address prober, Coordinate local) {
        Sent previous = sent.remove(prober);
        if (sent.size() >= MAX_PROBERS) sent.remove(sent.keySet().iterator().next());
        boolean due = previous == null
                || previous.acksSince + 1 >= SEND_EVERY
                || local.error() < previous.coordinate.error() / 2
                || hasMoved(previous.coordinate, local);
        sent.put(
                prober,
                previous == null || due ? new Sent(local, 0) : new Sent(previous.coordinate, previous.acksSince + 1));
        return due;
    }

    private static boolean hasMoved(Coordinate from, Coordinate to) {
        double[] a = from.vec();
        double[] b = to.vec();
        double squares = 0;
        double origin = 0;
        for (int i = 0; i < a.length; i++) {
            squares += (a[i] - b[i]) * (a[i] - b[i]);
            origin += b[i] * b[i];
        }
        double moved = Math.sqrt(squares)
                + Math.abs(from.height() - to.height())
                + Math.abs(from.adjustment() - to.adjustment());
        double fraction = Math.max(MIN_MOVE_FRACTION, to.error());
        return moved > Math.max(MIN_MOVE_SECONDS, fraction * (Math.sqrt(origin) + to.height()));
    }
}
