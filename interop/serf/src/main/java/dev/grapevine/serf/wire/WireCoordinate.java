package dev.grapevine.serf.wire;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.types.Bytes;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The wire form of a network coordinate, in seconds. The ack of a direct ping carries it after a version byte of 1.
 * Source: hashicorp/serf, serf/ping_delegate.go.
 *
 * @param vec null if the coordinate is unknown
 */
public record WireCoordinate(
        double adjustment,
        double error,
        double height,
        @Nullable List<Double> vec) {
    private static final int VERSION = 1;

    public static WireCoordinate of(Coordinate coordinate) {
        List<Double> vec = Arrays.stream(coordinate.vec()).boxed().toList();
        return new WireCoordinate(coordinate.adjustment(), coordinate.error(), coordinate.height(), vec);
    }

    /** Returns the coordinate, or null if it is missing or invalid. */
    public @Nullable Coordinate coordinate() {
        if (vec == null) return null;
        double[] axes = vec.stream().mapToDouble(Double::doubleValue).toArray();
        Coordinate coordinate = new Coordinate(axes, error, adjustment, height);
        return coordinate.isValid() ? coordinate : null;
    }

    /**
     * Encodes the ack payload. Uses 32-bit floats, whose relative error of 10^-7 is far below the measurement noise.
     */
    public Bytes payload() {
        return RecordCodec.write(this, new MsgPackWriter(Encoding.GOSSIP_FLOAT32).octet(VERSION))
                .toBytes();
    }

    /** Decodes the coordinate in an ack payload; returns null if it is missing or invalid. */
    public static @Nullable Coordinate read(@Nullable Bytes payload) {
        if (payload == null || payload.size() == 0 || payload.at(0) != VERSION) return null;
        try {
            return RecordCodec.read(WireCoordinate.class, new MsgPackReader(payload.slice(1)))
                    .coordinate();
        } catch (MalformedMessageException e) {
            return null;
        }
    }
}
