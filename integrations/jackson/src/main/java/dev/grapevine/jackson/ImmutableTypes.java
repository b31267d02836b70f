package dev.grapevine.jackson;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Period;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/** The types whose declaration shows that no value can be changed, however deeply; see {@link JacksonCodec#isImmutable}. */
final class ImmutableTypes {
    private static final Set<Class<?>> OF_THE_JDK = Set.of(
            Boolean.class,
            Character.class,
            Byte.class,
            Short.class,
            Integer.class,
            Long.class,
            Float.class,
            Double.class,
            String.class,
            BigDecimal.class,
            BigInteger.class,
            UUID.class,
            URI.class,
            Optional.class,
            OptionalInt.class,
            OptionalLong.class,
            OptionalDouble.class);

    // Reflection is slow, and a codec may be created for each call.
    private static final ClassValue<Boolean> CLASSES = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return isImmutable(type, new HashSet<>());
        }
    };

    private ImmutableTypes() {}

    static boolean contains(Type type) {
        return switch (type) {
            case Class<?> plain -> CLASSES.get(plain);
            case ParameterizedType generic ->
                Arrays.stream(generic.getActualTypeArguments()).allMatch(ImmutableTypes::contains)
                        && isImmutable(generic, new HashSet<>());
            default -> false;
        };
    }

    /** @param seen the classes that are being checked, or have been; a recursive type is as immutable as its other parts */
    private static boolean isImmutable(Type type, Set<Class<?>> seen) {
        return switch (type) {
            case Class<?> plain -> plain.getTypeParameters().length == 0 && hasImmutableParts(plain, seen);
            case ParameterizedType generic ->
                Arrays.stream(generic.getActualTypeArguments()).allMatch(argument -> isImmutable(argument, seen))
                        && hasImmutableParts((Class<?>) generic.getRawType(), seen);
            case TypeVariable<?> variable -> true; // its argument has been checked
            default -> false;
        };
    }

    private static boolean hasImmutableParts(Class<?> type, Set<Class<?>> seen) {
        if (type.isArray()) return false;
        if (type.isPrimitive() || type.isEnum() || OF_THE_JDK.contains(type) || isTime(type) || !seen.add(type))
            return true;
        if (type.isRecord())
            return Arrays.stream(type.getRecordComponents()).allMatch(part -> isImmutable(part.getGenericType(), seen));
        return type.isInterface()
                && type.isSealed()
                && Arrays.stream(type.getPermittedSubclasses()).allMatch(subtype -> isImmutable(subtype, seen));
    }

    private static boolean isTime(Class<?> type) {
        return type.getPackageName().equals("java.time")
                && (Comparable.class.isAssignableFrom(type) || type == Period.class || type == ZoneId.class);
    }
}
