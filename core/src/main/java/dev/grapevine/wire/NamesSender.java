package dev.grapevine.wire;

import org.jspecify.annotations.Nullable;

/** A message that may name the member that sends it. Over TLS it is dropped if it comes directly from another. */
public interface NamesSender {
    /** Returns null if it names none. */
    @Nullable
    String senderName();
}
