package dev.grapevine.serf.msgpack;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Sets the width of an unsigned integer component; larger values are rejected when decoding. The default is 16 bits
 * for an {@code int} and 64 bits for a {@code long}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Unsigned {
    /** The width in bits. */
    int value();
}
