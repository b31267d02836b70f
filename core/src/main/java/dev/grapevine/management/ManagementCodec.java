package dev.grapevine.management;

import dev.grapevine.core.Address;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The wire format of requests and responses. A request is the simple name of its record, then the record; a response is a status,
 * then a record or a message. A record is its length, then its components in order, so a reader skips those that a later release
 * appends; those that an earlier one lacks are zero or empty, except that an enum must be there.
 * The expected type drives decoding: the input only chooses among the records of a sealed interface.
 */
public final class ManagementCodec {

    /** The limit of an encoded request. */
    public static final int MAX_REQUEST_BYTES = 256 << 10;

    static final int MAX_BYTES = RpcMessage.MAX_PAYLOAD_BYTES;
    private static final int MAX_NAME_BYTES = 64;
    private static final int OK = 0;
    private static final int INVALID = 1;
    private static final int REFUSED = 2;

    private ManagementCodec() {}

    /** @throws ManagementException if it is too large */
    public static byte[] encodeRequest(Object request) {
        Fields out = Fields.growingWriter();
        write(request.getClass().getSimpleName(), out);
        write(request, out);
        if (out.position() > MAX_REQUEST_BYTES)
            throw ManagementException.invalid("the request is too large: give fewer names at a time");
        return out.toByteArray();
    }

    /**
     * Decodes one of the records that implement a sealed interface.
     *
     * @throws MalformedPacketException if the bytes are no request
     * @throws ManagementException if it is one of a later release
     */
    public static <T> T decodeRequest(Class<T> sealed, byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        Fields.reader(in).check(bytes.length <= MAX_REQUEST_BYTES);
        String name = Wire.string(in, MAX_NAME_BYTES);
        Class<?> type = recordsOf(sealed)
                .filter(record -> record.getSimpleName().equals(name))
                .findFirst()
                .orElseThrow(ManagementCodec::tooOld);
        return sealed.cast(read(type, in));
    }

    /** Returns the name of a request's record without decoding it; empty if it has none. */
    public static String kindOf(byte[] request) {
        try {
            return Wire.string(ByteBuffer.wrap(request), MAX_NAME_BYTES);
        } catch (MalformedPacketException e) {
            return "";
        }
    }

    /** Returns whether a request is one of the records of a sealed interface, without decoding it. */
    public static boolean isOneOf(Class<?> sealed, byte[] request) {
        return recordsOf(sealed).map(Class::getSimpleName).anyMatch(kindOf(request)::equals);
    }

    /** Returns the size of a record as an item of a list. */
    public static int sizeBytes(Record item) {
        Fields sizer = Fields.sizer();
        write(item, sizer);
        return sizer.sizeBytes();
    }

    private static Stream<Class<?>> recordsOf(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(ManagementCodec::recordsOf)
                : Stream.of(type);
    }

    /** Returns the rejection by a member that does not know a request. */
    public static ManagementException tooOld() {
        return ManagementException.refused("the member's release is too old for this request");
    }

    /** Returns the rejection of every request by a member that does not allow inspection. */
    public static byte[] encodeDisabled() {
        return encodeRejection(ManagementException.refused("inspection is disabled on this node"));
    }

    /** @throws ManagementException if it is too large */
    public static byte[] encodeResponse(Record response) {
        Fields out = Fields.growingWriter();
        out.u8(OK);
        write(response, out);
        if (out.position() > MAX_BYTES)
            throw ManagementException.refused("the response is too large: ask for one name, or with a lower limit");
        return out.toByteArray();
    }

    public static byte[] encodeRejection(ManagementException rejection) {
        Fields out = Fields.growingWriter();
        out.u8(rejection.isInvalid() ? INVALID : REFUSED);
        write(String.valueOf(rejection.getMessage()), out);
        return out.toByteArray();
    }

    /**
     * Decodes the response to a request. Its type is the type argument of the request's interface.
     *
     * @throws MalformedPacketException if the bytes are no such response
     * @throws ManagementException if they are a rejection
     */
    public static Record decodeResponse(Object request, byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return switch (Wire.u8(in)) {
            case OK -> (Record) read(responseType(request.getClass()), in);
            case INVALID -> throw ManagementException.invalid(Wire.string(in, MAX_BYTES));
            case REFUSED -> throw ManagementException.refused(Wire.string(in, MAX_BYTES));
            default -> throw Fields.reader(in).malformed(MalformedPacketException.Reason.BAD_VALUE);
        };
    }

    private static Type responseType(Class<?> request) {
        Type parent = request.getGenericInterfaces()[0];
        return parent instanceof ParameterizedType generic
                ? generic.getActualTypeArguments()[0]
                : responseType((Class<?>) parent);
    }

    private static void write(Object value, Fields out) {
        switch (value) {
            case String text -> out.bytes(text.getBytes(StandardCharsets.UTF_8), MAX_BYTES);
            case Boolean flag -> out.flag(flag);
            case Double number -> out.f64(number, Double.MAX_VALUE);
            case Number number -> out.signed(number.longValue());
            case Address address -> out.address(address);
            case Enum<?> constant -> write(constant.name(), out);
            case List<?> list -> {
                out.varint(list.size());
                for (Object element : list) write(element, out);
            }
            case Map<?, ?> map -> {
                out.varint(map.size());
                map.forEach((key, element) -> {
                    write(key, out);
                    write(element, out);
                });
            }
            default -> out.bytes(components((Record) value), MAX_BYTES);
        }
    }

    private static byte[] components(Record record) {
        Fields out = Fields.growingWriter();
        try {
            for (Method accessor : LAYOUTS.get(record.getClass()).accessors()) write(accessor.invoke(record), out);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
        return out.toByteArray();
    }

    private static Object read(Type type, ByteBuffer in) {
        Fields fields = Fields.reader(in);
        if (type instanceof ParameterizedType generic)
            return readCollection(generic, fields.count(0, MAX_BYTES, 1), in);
        Class<?> plain = (Class<?>) type;
        if (plain == String.class) return Wire.string(in, MAX_BYTES);
        if (plain == boolean.class) return fields.flag(false);
        if (plain == double.class) return fields.f64(0, Double.MAX_VALUE);
        if (plain == int.class) return (int) fields.signed(0);
        if (plain == long.class || plain == Long.class) return fields.signed(0);
        if (plain == Address.class) return Wire.address(in);
        if (plain.isEnum()) {
            String name = fields.string("", 1, MAX_NAME_BYTES);
            return Stream.of(plain.getEnumConstants())
                    .filter(constant -> constant.toString().equals(name))
                    .findFirst()
                    .orElseThrow(ManagementCodec::tooOld);
        }
        int length = fields.count(0, MAX_BYTES, 1);
        in.position(in.position() + length);
        return readRecord(LAYOUTS.get(plain), in.slice(in.position() - length, length));
    }

    private static Object readCollection(ParameterizedType type, int count, ByteBuffer in) {
        Type[] arguments = type.getActualTypeArguments();
        if (type.getRawType().equals(List.class))
            return Stream.generate(() -> read(arguments[0], in)).limit(count).toList();
        Map<Object, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) map.put(read(arguments[0], in), read(arguments[1], in));
        return map;
    }

    private static Object readRecord(Layout layout, ByteBuffer in) {
        Object[] components = layout.accessors().stream()
                .map(accessor -> in.hasRemaining()
                        ? read(accessor.getGenericReturnType(), in)
                        : absent(accessor.getGenericReturnType()))
                .toArray();
        try {
            return layout.constructor().newInstance(components);
        } catch (ReflectiveOperationException rejectedByConstructor) {
            throw Fields.reader(in).malformed(MalformedPacketException.Reason.BAD_VALUE);
        }
    }

    /** Returns the value of a component that an earlier release lacks: what zeros decode to. */
    private static Object absent(Type type) {
        return read(type, ByteBuffer.allocate(Long.BYTES));
    }

    private record Layout(Constructor<?> constructor, List<Method> accessors) {}

    private static final ClassValue<Layout> LAYOUTS = new ClassValue<>() {
        @Override
        protected Layout computeValue(Class<?> type) {
            List<Method> accessors = Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getAccessor)
                    .toList();
            accessors.forEach(accessor -> accessor.setAccessible(true));
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(
                        accessors.stream().map(Method::getReturnType).toArray(Class<?>[]::new));
                constructor.setAccessible(true);
                return new Layout(constructor, accessors);
            } catch (NoSuchMethodException e) {
                throw new IllegalStateException(e);
            }
        }
    };
}
