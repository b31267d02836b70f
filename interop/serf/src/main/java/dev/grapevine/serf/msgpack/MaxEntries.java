package dev.grapevine.serf.msgpack;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Limits the size of a list component; longer lists are rejected before their entries are decoded. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface MaxEntries {
    /** The maximum number of entries. */
    int value();
}
