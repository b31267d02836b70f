package dev.grapevine.coordinates.engine;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An empty request for the receiver's coordinate, or the response: 8 axes, error, adjustment and height as 16-bit
 * floats. Their relative error of 1/2048 is below the measurement noise.
 *
 * @param coordinate null in a request
 */
public record CoordinateMessage(@Nullable Coordinate coordinate) implements Encodable {
    private static final double MAX_SECONDS = 1000;

    @Override
    public CoordinateMessage visitFields(Fields f) {
        if (!f.hasMore(coordinate != null)) return this;
        Coordinate visited = coordinate == null ? Vivaldi.ORIGIN : coordinate;
        double[] vec = visited.vec();
        for (int i = 0; i < vec.length; i++) vec[i] = visitHalfFloat(vec[i], -MAX_SECONDS, MAX_SECONDS, f);
        return new CoordinateMessage(new Coordinate(
                vec,
                visitHalfFloat(visited.error(), 0, 1.6, f),
                visitHalfFloat(visited.adjustment(), -MAX_SECONDS, MAX_SECONDS, f),
                visitHalfFloat(visited.height(), Float.MIN_VALUE, MAX_SECONDS, f)));
    }

    private static double visitHalfFloat(double value, double min, double max, Fields f) {
        double visited = Float.float16ToFloat(f.i16(Float.floatToFloat16((float) value)));
        f.check(visited >= min && visited <= max); // false for NaN
        return visited;
    }

    /**
     * Decodes one message.
     *
     * @throws MalformedPacketException if the bytes are not a valid message, or a number is not finite or is
     *     implausibly large
     */
    public static CoordinateMessage decode(ByteBuffer from) {
        return new CoordinateMessage(null).visitFields(Fields.reader(from));
    }
}
