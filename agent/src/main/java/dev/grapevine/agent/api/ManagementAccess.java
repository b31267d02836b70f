package dev.grapevine.agent.api;

import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import java.io.UncheckedIOException;
import java.util.function.Function;

/**
 * The one check of every management write over HTTP: the removal of a node, a change of the keyring, and a repair. The node
 * must allow them. It trusts this process, so the client must also prove what the CLI would have had to.
 *
 * @param management takes the description of a client for the log
 * @param isAuthenticated whether clients must present a token
 * @param isEncrypted whether the CLI needs a key or a certificate for this cluster
 */
public record ManagementAccess(Function<String, Management> management, boolean isAuthenticated, boolean isEncrypted) {
    /**
     * Returns the node's management for a client that may write.
     *
     * @throws HttpException 403 if it may not, or 503 if the node does not respond
     */
    Management authorize(Request request) {
        if (request.isReadOnly()) throw new HttpException(403, AuthFilter.READ_ONLY);
        if (!isAuthenticated && (isEncrypted || !request.isLocal()))
            throw new HttpException(
                    403,
                    "management writes " + (isEncrypted ? "in an encrypted cluster" : "from another host")
                            + " need a token: set http.token (the variable GRAPEVINE_HTTP_TOKEN)");
        Management node = forReads(request);
        try {
            node.ask(new ManagementRequest.Writable());
            return node;
        } catch (ManagementException e) {
            throw new HttpException(403, String.valueOf(e.getMessage()));
        } catch (UncheckedIOException e) {
            throw new HttpException(503, String.valueOf(e.getMessage()));
        }
    }

    Management forReads(Request request) {
        return management.apply("the HTTP client " + request.remoteAddress());
    }
}
