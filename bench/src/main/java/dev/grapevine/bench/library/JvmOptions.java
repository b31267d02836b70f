package dev.grapevine.bench.library;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** The JVM options that the manual of an adapter's library asks for. */
@Retention(RetentionPolicy.RUNTIME)
public @interface JvmOptions {
    String[] value();
}
