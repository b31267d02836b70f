package dev.grapevine.redis.bus;

import java.util.ArrayList;
import java.util.List;

/** The node flags used in headers and gossip entries. */
public final class Flags {
    public static final int MASTER = 0x0001;
    public static final int REPLICA = 0x0002;
    /** Possible failure: the sender gets no pong from the node. */
    public static final int PFAIL = 0x0004;
    /** Failure confirmed by a majority of the masters. */
    public static final int FAIL = 0x0008;

    public static final int MYSELF = 0x0010;
    public static final int HANDSHAKE = 0x0020;
    /** The node's address is no longer valid. */
    public static final int NOADDR = 0x0040;
    /** A master that is eligible for replica migration. */
    public static final int MIGRATE_TO = 0x0100;
    /** A replica that must not fail over automatically. */
    public static final int NOFAILOVER = 0x0200;

    private static final String[] WORDS = {
        "myself", "master", "slave", "fail?", "fail", "handshake", "noaddr", "nofailover"
    };
    private static final int[] BITS = {MYSELF, MASTER, REPLICA, PFAIL, FAIL, HANDSHAKE, NOADDR, NOFAILOVER};

    private Flags() {}

    /** Formats flags as in {@code CLUSTER NODES} and nodes.conf: {@code myself,master}. */
    public static String text(int flags) {
        List<String> words = new ArrayList<>();
        for (int i = 0; i < BITS.length; i++) if ((flags & BITS[i]) != 0) words.add(WORDS[i]);
        return words.isEmpty() ? "noflags" : String.join(",", words);
    }

    /** Parses the output of {@link #text}, ignoring unknown flags. */
    public static int parse(String text) {
        int flags = 0;
        for (String word : text.split(",", -1))
            for (int i = 0; i < BITS.length; i++) if (WORDS[i].equals(word)) flags |= BITS[i];
        return flags;
    }

    /** Returns {@code alive}, {@code suspect}, {@code failed} or {@code unknown}. */
    public static String status(int flags) {
        if ((flags & FAIL) != 0) return "failed";
        if ((flags & PFAIL) != 0) return "suspect";
        return (flags & (HANDSHAKE | NOADDR)) != 0 ? "unknown" : "alive";
    }
}
