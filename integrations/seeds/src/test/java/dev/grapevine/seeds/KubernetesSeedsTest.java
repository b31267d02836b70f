package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What needs no API server; {@code KubernetesIT} in the system tests runs a real one. */
class KubernetesSeedsTest {
    private static KubernetesObject parse(String json) throws IOException {
        return KubernetesObject.parse(new ByteArrayInputStream(json.getBytes(StandardCharsets.UTF_8)), "PodList");
    }

    @Test
    void anotherResponseIsAnErrorAndNotAnEmptyList() {
        for (String body :
                List.of("", "{}", "<html>", "{\"kind\": \"Status\"}", "{\"kind\": \"PodList\", \"items\": [{"))
            assertThatIOException().as(body).isThrownBy(() -> parse(body));
    }

    @Test
    void theDefaultsComeFromThePod(@TempDir Path account) throws IOException {
        KubernetesSeeds.Builder builder = KubernetesSeeds.builder("app=orders");
        Map<String, String> pod = Map.of("KUBERNETES_SERVICE_HOST", "fd00::1");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.build(Map.of(), account))
                .withMessageContaining("not in a Kubernetes pod");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.build(pod, account))
                .withMessageContaining("automountServiceAccountToken");

        for (String file : List.of("token", "ca.crt", "namespace")) Files.writeString(account.resolve(file), "shop\n");

        assertThat(builder.build(pod, account)).hasToString("Kubernetes pods app=orders in shop");
    }
}
