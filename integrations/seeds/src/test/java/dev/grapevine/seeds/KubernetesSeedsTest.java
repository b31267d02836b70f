package dev.grapevine.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What needs no API server; {@code KubernetesSeedsIT} in the system tests runs a real one. */
class KubernetesSeedsTest {
    private static PodList parse(String json) throws IOException {
        return PodList.parse(new ByteArrayInputStream(json.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void onlyThePodsOwnFieldsAreRead() throws IOException {
        PodList list = parse("""
                {"kind": "PodList", "metadata": {"continue": "next"}, "items": [
                  {"metadata": {"labels": {"deletionTimestamp": "no"}}, "spec": {"status": {"podIP": "no"}},
                   "status": {"podIPs": [{"ip": "fd00::1"}], "podIP": "fd00::1", "hostIP": "10.0.0.1"}},
                  {"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}, "status": {}}]}
                """);

        assertThat(list.continueToken()).isEqualTo("next");
        assertThat(list.pods())
                .containsExactly(
                        new PodList.Pod("fd00::1", "10.0.0.1", null),
                        new PodList.Pod("", "", Instant.parse("2026-01-01T00:00:00Z")));
    }

    @Test
    void anotherResponseIsAnErrorAndNotAnEmptyList() {
        for (String body : List.of("", "{}", "<html>", "{\"kind\": \"PodList\", \"items\": [{"))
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
