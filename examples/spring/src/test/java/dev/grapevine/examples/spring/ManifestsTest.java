package dev.grapevine.examples.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import io.kubernetes.client.common.KubernetesObject;
import io.kubernetes.client.openapi.JSON;
import io.kubernetes.client.openapi.models.V1Container;
import io.kubernetes.client.openapi.models.V1Deployment;
import io.kubernetes.client.openapi.models.V1EnvVar;
import io.kubernetes.client.openapi.models.V1PodTemplateSpec;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1ServicePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Validates the manifests against the schemas in Kubernetes' official Java client. */
class ManifestsTest {
    private static final Path MANIFESTS = Path.of("kubernetes");

    @Test
    void podsFindEachOtherByTheirHeadlessService() throws Exception {
        List<KubernetesObject> objects = new ArrayList<>();
        try (Stream<Path> files = Files.list(MANIFESTS)) {
            for (Path file : (Iterable<Path>) files::iterator) objects.addAll(read(file));
        }
        for (V1Deployment deployment : of(objects, V1Deployment.class)) {
            V1PodTemplateSpec pod = deployment.getSpec().getTemplate();
            V1Container container = pod.getSpec().getContainers().getFirst();
            String seed = container.getEnv().stream()
                    .filter(variable -> variable.getName().equals("GRAPEVINE_SEEDS"))
                    .map(V1EnvVar::getValue)
                    .findAny()
                    .orElseThrow();
            assertThat(of(objects, V1Service.class)).as("the seed " + seed).anySatisfy(service -> {
                assertThat(service.getMetadata().getName()).isEqualTo(seed);
                assertThat(service.getSpec().getClusterIP()).isEqualTo("None");
                assertThat(service.getSpec().getPublishNotReadyAddresses()).isTrue();
                assertThat(service.getSpec().getPorts())
                        .filteredOn(port -> "TCP".equals(port.getProtocol()))
                        .extracting(V1ServicePort::getAppProtocol)
                        .containsExactly("tcp");
                assertThat(pod.getMetadata().getLabels())
                        .containsAllEntriesOf(service.getSpec().getSelector());
            });
        }
        assertThat(of(objects, V1Deployment.class)).isNotEmpty();
    }

    @Test
    void theClusterNameIncludesTheNamespace() throws Exception {
        assertThat(of(read(MANIFESTS.resolve("shop.yaml")), V1Deployment.class))
                .hasSize(2)
                .allSatisfy(ManifestsTest::assertNamespacedCluster);
    }

    private static void assertNamespacedCluster(V1Deployment deployment) {
        List<V1EnvVar> variables = deployment
                .getSpec()
                .getTemplate()
                .getSpec()
                .getContainers()
                .getFirst()
                .getEnv();
        // Kubernetes expands only the variables that come earlier in the list.
        assertThat(variables).extracting(V1EnvVar::getName).containsSubsequence("POD_NAMESPACE", "GRAPEVINE_CLUSTER");
        assertThat(variables.getFirst().getValueFrom().getFieldRef().getFieldPath())
                .isEqualTo("metadata.namespace");
        assertThat(variables).extracting(V1EnvVar::getValue).contains("shop.$(POD_NAMESPACE)");
    }

    private static <T> List<T> of(List<KubernetesObject> objects, Class<T> kind) {
        return objects.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /** Parses a manifest; fails on a field or value that is not in the schema. */
    private static List<KubernetesObject> read(Path file) throws IOException, ClassNotFoundException {
        List<KubernetesObject> found = new ArrayList<>();
        for (Object document : new Yaml().loadAll(Files.readString(file))) {
            Map<?, ?> fields = (Map<?, ?>) document;
            String version = String.valueOf(fields.get("apiVersion"));
            String kind = version.substring(version.indexOf('/') + 1).toUpperCase(Locale.ROOT) + fields.get("kind");
            Class<?> schema = Class.forName("io.kubernetes.client.openapi.models." + kind);
            found.add((KubernetesObject) JSON.deserialize(new Gson().toJson(document), schema));
        }
        return found;
    }
}
