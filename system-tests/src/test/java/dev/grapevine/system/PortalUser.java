package dev.grapevine.system;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.CompletableFuture;

/** A user of the application {@code Portal}, with a session cookie. */
final class PortalUser {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final int port;
    private volatile String cookie = "";

    PortalUser(int port) {
        this.port = port;
    }

    /** Returns a user with a copy of the cookie, who does not see later ones. */
    PortalUser copy() {
        PortalUser copy = new PortalUser(port);
        copy.cookie = cookie;
        return copy;
    }

    /** Returns the results of the steps, or the status if it is not 200. */
    String send(String steps) {
        return sendAsync(steps).join();
    }

    /** Performs {@code slow} in a request that has read the session before the request with {@code meanwhile}, and ends after it. */
    String overlap(String slow, String meanwhile) {
        CompletableFuture<String> response = sendAsync("exists,meet,meet," + slow);
        new PortalUser(port).send("meet");
        send(meanwhile);
        new PortalUser(port).send("meet");
        return response.join().startsWith("status") ? "the slow request fails; " : "";
    }

    private CompletableFuture<String> sendAsync(String steps) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/do?steps=" + steps));
        if (!cookie.isEmpty()) request.header("Cookie", cookie);
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(response -> {
                    response.headers().firstValue("Set-Cookie").ifPresent(set -> cookie = set.split(";", -1)[0]);
                    return response.statusCode() == 200
                            ? response.body().replace("done", "")
                            : "status " + response.statusCode();
                });
    }
}
