package dev.grapevine.cassandra.wire;

/** The ids of the supported verbs ({@code net/Verb.java}). Readers skip other messages by their size. */
public final class Verb {
    public static final int GOSSIP_DIGEST_SYN = 14;
    public static final int GOSSIP_DIGEST_ACK = 15;
    public static final int GOSSIP_DIGEST_ACK2 = 16;
    public static final int SCHEMA_VERSION_REQ = 20;
    public static final int GOSSIP_SHUTDOWN = 29;
    public static final int ECHO_REQ = 31;
    public static final int PING_REQ = 37;
    public static final int SCHEMA_VERSION_RSP = 80;
    public static final int ECHO_RSP = 91;
    public static final int PING_RSP = 97;

    private Verb() {}
}
