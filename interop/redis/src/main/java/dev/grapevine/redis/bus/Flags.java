package dev.grapevine.redis.bus;

import java.util.ArrayList;
import java.util.List;

/** What a node is and how it does, as bits in headers and gossip. */
public final class Flags {
    public static final int MASTER = 0x0001;
    public static final int REPLICA = 0x0002;
    /** The sender gets no answer from the node. */
    public static final int PFAIL = 0x0004;
    /** A majority of the masters gets none. */
    public static final int FAIL = 0x0008;

    public static final int MYSELF = 0x0010;
    public static final int HANDSHAKE = 0x0020;
    /** The node is not at the address where it was. */
    public static final int NOADDR = 0x0040;
    /** A master that has replicas, or should have. */
    public static final int MIGRATE_TO = 0x0100;
    /** A replica that must not take over. */
    public static final int NOFAILOVER = 0x0200;

    /** What one node may tell another about a third. */
    static final int GOSSIPED = MASTER | REPLICA | PFAIL | FAIL | MIGRATE_TO | NOFAILOVER;

    private static final String[] WORDS = {
        "myself", "master", "slave", "fail?", "fail", "handshake", "noaddr", "nofailover"
    };
    private static final int[] BITS = {MYSELF, MASTER, REPLICA, PFAIL, FAIL, HANDSHAKE, NOADDR, NOFAILOVER};

    private Flags() {}

    /** As {@code CLUSTER NODES} and nodes.conf show them: {@code myself,master}. */
    public static String text(int flags) {
        List<String> words = new ArrayList<>();
        for (int i = 0; i < BITS.length; i++) if ((flags & BITS[i]) != 0) words.add(WORDS[i]);
        return words.isEmpty() ? "noflags" : String.join(",", words);
    }

    /** The reverse of {@link #text}. Unknown words are skipped. */
    public static int parse(String text) {
        int flags = 0;
        for (String word : text.split(",", -1))
            for (int i = 0; i < BITS.length; i++) if (WORDS[i].equals(word)) flags |= BITS[i];
        return flags;
    }
}
