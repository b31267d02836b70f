package dev.grapevine.coordinates;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Asks for the receiver's coordinate, with an empty message, or answers with the sender's: 8 axes, error, adjustment
 * and height as floats of two bytes. Their relative error of 1/2048 is smaller than that of a measurement.
 *
 * @param place null to ask
 */
@SuppressWarnings("exports") // for this project's own modules
public record CoordinateMessage(@Nullable Coordinate place) implements Encodable {
    private static final double MOST = 1000; // seconds

    @Override
    public CoordinateMessage visitFields(Fields f) {
        if (!f.hasMore(place != null)) return this;
        Coordinate passed = place == null ? Coordinate.origin() : place;
        double[] vec = passed.vec();
        for (int i = 0; i < vec.length; i++) vec[i] = pass(vec[i], -MOST, MOST, f);
        return new CoordinateMessage(new Coordinate(
                vec,
                pass(passed.error(), 0, 1.6, f),
                pass(passed.adjustment(), -MOST, MOST, f),
                pass(passed.height(), Float.MIN_VALUE, MOST, f)));
    }

    private static double pass(double value, double min, double max, Fields f) {
        double passed = Float.float16ToFloat(f.i16(Float.floatToFloat16((float) value)));
        f.check(passed >= min && passed <= max); // false for NaN
        return passed;
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if these bytes are no message, or a number is not finite or outside the range of
     *     real networks
     */
    public static CoordinateMessage decode(ByteBuffer from) {
        return new CoordinateMessage(null).visitFields(Fields.reader(from));
    }
}
