package dev.grapevine.examples.dynamo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HttpApiIT {
    private final HttpClient client = HttpClient.newHttpClient();
    private Grapevine node;
    private HttpApi api;

    @BeforeEach
    void start() throws IOException {
        node = Grapevine.builder("a").bind("127.0.0.1:0").start();
        Dynamo dynamo = Dynamo.start(node, new Replication(1, 1, 1), new MemoryDisk(), new Random(1));
        api = new HttpApi(node, dynamo, new InetSocketAddress("127.0.0.1", 0));
        await().until(() -> !dynamo.coordinator().preferenceList("k").homes().isEmpty());
    }

    @AfterEach
    void stop() {
        client.close();
        api.close();
        node.kill();
    }

    @Test
    void aDeleteRemovesOnlyWhatItHasRead() throws Exception {
        assertThat(send("GET", "/keys/k", "", null).statusCode()).isEqualTo(404);
        send("PUT", "/keys/k", "bücher", null);
        assertThat(send("GET", "/keys/k", "", null).statusCode()).isEqualTo(200);
        String first = context("k");
        send("PUT", "/keys/k", "tea", null);
        assertThat(send("GET", "/keys/k", "", null).body()).contains("[\"bücher\",\"tea\"]");

        send("DELETE", "/keys/k", "", first);
        HttpResponse<String> siblings = send("GET", "/keys/k", "", null);
        assertThat(siblings.statusCode()).isEqualTo(300);
        assertThat(siblings.body()).contains("[\"tea\"]", "\"deleted\":true");

        send("DELETE", "/keys/k", "", context("k"));
        assertThat(send("GET", "/keys/k", "", null).statusCode()).isEqualTo(404);
    }

    @Test
    void rejectsBadRequests() throws Exception {
        assertThat(send("PUT", "/keys/k", "x".repeat(65_536), null).statusCode())
                .isEqualTo(200);
        assertThat(send("PUT", "/keys/k", "x".repeat(65_537), null).statusCode())
                .isEqualTo(413);
        assertThat(send("DELETE", "/keys/k", "", null).statusCode()).isEqualTo(428);
        assertThat(send("DELETE", "/members/a", "", null).statusCode()).isEqualTo(409);
        assertThat(send("DELETE", "/members/b", "", null).statusCode()).isEqualTo(404);
        for (String path : List.of("/", "/keys", "/keys/", "/keys/%ff", "/keys/k?w=1", "/keys/" + "k".repeat(257)))
            assertThat(send("GET", path, "", null).statusCode()).as(path).isEqualTo(400);
        List<String> tokens = new ArrayList<>(List.of("?", context("other")));
        for (String history : List.of("null", "{}", "{\"counters\":{\"a\":null}}", "{\"counters\":{\"a\":-1}}"))
            tokens.add(Base64.getUrlEncoder()
                    .encodeToString(("{\"key\":\"k\",\"history\":" + history + "}").getBytes(UTF_8)));
        for (String token : tokens)
            assertThat(send("PUT", "/keys/k", "", token).statusCode()).as(token).isEqualTo(400);
    }

    @Test
    void tooManySiblingsMustBeMergedFirst() throws Exception {
        for (int i = 0; i < Replica.MAX_SIBLINGS; i++) send("PUT", "/keys/k", "v" + i, null);
        assertThat(send("PUT", "/keys/k", "one more", null).statusCode()).isEqualTo(409);
        assertThat(send("PUT", "/keys/k", "merged", context("k")).statusCode()).isEqualTo(200);
    }

    private String context(String key) throws Exception {
        return send("GET", "/keys/" + key, "", null)
                .headers()
                .firstValue("X-Context")
                .orElseThrow();
    }

    private HttpResponse<String> send(String method, String path, String body, String context) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + api.port() + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (context != null) request.header("X-Context", context);
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
