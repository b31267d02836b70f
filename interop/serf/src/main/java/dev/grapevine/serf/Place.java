package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Dialect;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A network coordinate on the wire, in seconds. Acks of direct pings carry it behind a byte 1. Source: hashicorp/serf,
 * serf/ping_delegate.go.
 *
 * @param vec null if no coordinate is known
 */
public record Place(
        double adjustment,
        double error,
        double height,
        @Nullable List<Double> vec) {
    private static final int VERSION = 1;

    public static Place of(Coordinate coordinate) {
        List<Double> vec = Arrays.stream(coordinate.vec()).boxed().toList();
        return new Place(coordinate.adjustment(), coordinate.error(), coordinate.height(), vec);
    }

    /** The coordinate; null if there is no valid one. */
    public @Nullable Coordinate coordinate() {
        if (vec == null) return null;
        double[] axes = vec.stream().mapToDouble(Double::doubleValue).toArray();
        Coordinate coordinate = new Coordinate(axes, error, adjustment, height);
        return coordinate.isValid() ? coordinate : null;
    }

    /**
     * The payload of an ack. Its numbers have four bytes: their error of 10^-7 is far below that of any measurement.
     */
    Bytes payload() {
        return Records.write(this, new MsgPackWriter(Dialect.GOSSIP_SHORT).octet(VERSION))
                .toBytes();
    }

    /** The coordinate in the payload of an ack; null if there is no valid one. */
    public static @Nullable Coordinate read(@Nullable Bytes payload) {
        if (payload == null || payload.size() == 0 || payload.at(0) != VERSION) return null;
        try {
            return Records.read(Place.class, new MsgPackReader(payload.from(1))).coordinate();
        } catch (MalformedMessageException e) {
            return null;
        }
    }
}
