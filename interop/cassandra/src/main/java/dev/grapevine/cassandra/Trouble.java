package dev.grapevine.cassandra;

import dev.grapevine.core.CloseReason;

/** Why a node does not answer an observer. */
public enum Trouble {
    REFUSED("nothing listens there; nodes gossip at their storage port, mostly 7000"),
    UNREACHABLE("no connection can be opened to it"),
    HUNG_UP("it does not take part in the handshake: only one of the two sides uses TLS, or this is no storage port of"
            + " Cassandra"),
    ENCRYPTED("it answers with TLS, and this observer does not use it"),
    OTHER_VERSION("it speaks none of the versions of Cassandra 4.0 and newer"),
    MUTE("it takes messages, and no answer arrives: it cannot connect to this observer's address, or this computer's"
            + " clock is more than five minutes behind"),
    OTHER_CLUSTER("it is up and ignores this observer's gossip: its cluster has another name or another partitioner, or"
            + " its gossip is switched off"),
    SILENT("it has stopped answering");

    private final String sentence;

    Trouble(String sentence) {
        this.sentence = sentence;
    }

    /** What is wrong, and what it may come from, in words that follow the node's address. */
    public String sentence() {
        return sentence;
    }

    /** Whether each attempt writes a complaint into the node's log. */
    boolean isLogged() {
        return this == HUNG_UP || this == ENCRYPTED || this == OTHER_CLUSTER;
    }

    static Trouble of(CloseReason reason) {
        return switch (reason) {
            case REFUSED -> REFUSED;
            case UNREACHABLE, TIMED_OUT, OVERLOADED -> UNREACHABLE;
            case LOCAL, REMOTE, RESET -> HUNG_UP;
        };
    }
}
