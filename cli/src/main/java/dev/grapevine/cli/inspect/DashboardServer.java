package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.ReloadingKeyStore;
import dev.grapevine.agent.http.Route;
import dev.grapevine.cli.output.Output;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Starts the HTTP server of a command, with the agent's {@code http} settings from the environment. */
final class DashboardServer {
    private static final String PREFIX = "GRAPEVINE_HTTP_";

    private final Map<String, String> environment;

    DashboardServer(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Returns a setting such as {@code TOKEN}; empty if it is not set. */
    String setting(String name) {
        return environment.getOrDefault(PREFIX + name, "");
    }

    DashboardServer withToken(String token) {
        Map<String, String> changed = new HashMap<>(environment);
        changed.put(PREFIX + "TOKEN", token);
        return new DashboardServer(changed);
    }

    boolean isOpen() {
        return setting("OPEN").equals("true");
    }

    /** Like {@link #listen(InetSocketAddress, List)}, with a usage error for an invalid setting. */
    ApiServer listen(InetSocketAddress address, List<Route> routes, Output output) throws IOException {
        try {
            return listen(address, routes);
        } catch (IllegalArgumentException invalid) {
            throw output.usageError(invalid.getMessage());
        }
    }

    /** @throws IllegalArgumentException if a setting is invalid */
    ApiServer listen(InetSocketAddress address, List<Route> routes) throws IOException {
        Set<String> hostNames = new HashSet<>(AuthFilter.localHostNames());
        hostNames.addAll(List.of(setting("NAMES").split(",", -1)));
        String token = setting("TOKEN");
        String chain = setting("CERTIFICATE");
        String key = setting("PRIVATE_KEY");
        try {
            AuthFilter.checkProtected(address, token, isOpen());
            ReloadingKeyStore tls =
                    chain.isEmpty() && key.isEmpty() ? null : new ReloadingKeyStore(Path.of(chain), Path.of(key));
            return new ApiServer(address, tls, new AuthFilter(token.isEmpty() ? null : token, hostNames), routes);
        } catch (BindException e) {
            throw new IOException(
                    "--http " + address.getHostString() + ":" + address.getPort() + " cannot be used: "
                            + e.getMessage(),
                    e);
        }
    }
}
