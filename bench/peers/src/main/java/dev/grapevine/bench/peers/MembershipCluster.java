package dev.grapevine.bench.peers;

/** A cluster of one library in this process. It runs until the process exits. */
interface MembershipCluster {
    /** Starts one more member. */
    void add() throws Exception;

    /** Returns the number of live members that this member sees, including itself. */
    int liveMembers(int member);

    /** Stops a member without a graceful leave. Returns false if the library cannot do so in-process. */
    boolean kill(int member) throws Exception;
}
