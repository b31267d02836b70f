package dev.grapevine.inspect.dashboard;

import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.Route;
import dev.grapevine.runtime.CertificateReloader;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Starts the HTTP server of a command, with the agent's {@code http} settings from the environment. */
public final class DashboardServer {
    private static final String PREFIX = "GRAPEVINE_HTTP_";
    private static final int CONNECTIONS_PER_CLIENT = 200;

    private final Map<String, String> environment;

    public DashboardServer(Map<String, String> environment) {
        this.environment = environment;
    }

    /** Returns a setting such as {@code TOKEN}; empty if it is not set. */
    public String setting(String name) {
        return environment.getOrDefault(PREFIX + name, "");
    }

    public DashboardServer withToken(String token) {
        Map<String, String> changed = new HashMap<>(environment);
        changed.put(PREFIX + "TOKEN", token);
        return new DashboardServer(changed);
    }

    public boolean isOpen() {
        return setting("OPEN").equals("true");
    }

    /** @throws IllegalArgumentException if a setting is invalid */
    public ApiServer listen(InetSocketAddress address, List<Route> routes) throws IOException {
        List<String> hostNames = List.of(setting("NAMES").split(",", -1));
        String token = setting("TOKEN");
        String chain = setting("CERTIFICATE");
        String key = setting("PRIVATE_KEY");
        try {
            AuthFilter.checkProtected(address, token, isOpen());
            AuthFilter.checkReadToken(token, setting("READ_TOKEN"));
            CertificateReloader tls = ApiServer.certificate(chain, key);
            return new ApiServer(
                    address,
                    tls,
                    new AuthFilter(token, setting("READ_TOKEN"), hostNames),
                    routes,
                    CONNECTIONS_PER_CLIENT);
        } catch (BindException e) {
            throw new IOException(
                    "--http " + address.getHostString() + ":" + address.getPort() + " cannot be used: "
                            + e.getMessage(),
                    e);
        }
    }
}
