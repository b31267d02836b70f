package dev.grapevine.agent.api;

import java.util.List;

/** What the HTTP API may do to the agent as a whole. */
public interface AgentControl {
    /**
     * Loads the configuration again.
     *
     * @return the changed settings that need a restart
     * @throws IllegalArgumentException if it is invalid, in which case nothing changes
     */
    List<String> reload();

    /** Leaves the cluster, and stops the agent. */
    void close();

    /** @throws dev.grapevine.agent.http.HttpException if the HTTP API has no token */
    void checkKeyringAccess();

    /** Returns the address and port of the DNS server; empty if there is none. */
    String dnsAddress();
}
