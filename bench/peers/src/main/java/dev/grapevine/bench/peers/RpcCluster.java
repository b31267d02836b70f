package dev.grapevine.bench.peers;

/** A cluster of one library in this process, whose members can send requests to each other. */
interface RpcCluster extends AutoCloseable {
    /** Sends a request between two members, by index, and blocks for the echoed payload. */
    byte[] request(int from, int to, byte[] payload) throws Exception;

    @Override
    void close();
}
