package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.core.Address;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides which acks carry our coordinate. The reference sends it with every ack, and that is most of an idle node's
 * traffic. Here an ack carries it if the asker has none of ours, if it has moved by more than its own error since, if
 * its error has halved, and in any case every eighth time, because acks get lost.
 */
final class AckCoordinates {
    private static final int MAX_ASKERS = 4096;
    private static final int SEND_EVERY = 8;
    private static final double NEAR_SECONDS = 0.001;
    private static final double NEAR_SHARE = 0.1;

    private record Sent(Coordinate coordinate, int acksSince) {}

    private final Map<Address, Sent> sent = new LinkedHashMap<>(); // the latest askers last

    /** Whether the ack to {@code asker} carries {@code own}. If so, {@code own} counts as sent. */
    boolean isDue(Address asker, Coordinate own) {
        Sent before = sent.remove(asker);
        if (sent.size() >= MAX_ASKERS) sent.remove(sent.keySet().iterator().next());
        boolean due = before == null
                || before.acksSince + 1 >= SEND_EVERY
                || own.error() < before.coordinate.error() / 2
                || hasMoved(before.coordinate, own);
        sent.put(asker, before == null || due ? new Sent(own, 0) : new Sent(before.coordinate, before.acksSince + 1));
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
        double share = Math.max(NEAR_SHARE, to.error());
        return moved > Math.max(NEAR_SECONDS, share * (Math.sqrt(origin) + to.height()));
    }
}
