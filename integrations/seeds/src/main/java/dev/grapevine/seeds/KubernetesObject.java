package dev.grapevine.seeds;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** What matters of a response of the API server, by paths such as {@code status.podIP}. Most of a pod is skipped. */
final class KubernetesObject {
    private static final JsonFactory JSON = new JsonFactory();
    private static final Set<String> OBJECTS = Set.of("metadata", "metadata.annotations", "status", "details");
    private static final Set<String> ARRAYS = Set.of("items", "status.conditions", "status.podIPs", "status.hostIPs");

    private final Map<String, String> strings = new HashMap<>();
    private final Map<String, List<KubernetesObject>> arrays = new HashMap<>();

    private KubernetesObject(JsonParser parser) {
        read(parser, "");
    }

    /** @throws IOException unless the body is a whole object of that kind */
    static KubernetesObject parse(InputStream body, String kind) throws IOException {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), body)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) throw new IOException("the response is no JSON object");
            KubernetesObject object = new KubernetesObject(parser);
            if (!object.text("kind").equals(kind)) throw new IOException("the response is no Kubernetes " + kind);
            return object;
        } catch (JacksonException e) {
            throw new IOException("cannot read the response: " + e.getMessage(), e);
        }
    }

    private void read(JsonParser parser, String prefix) {
        for (String name; (name = parser.nextName()) != null; ) {
            String path = prefix + name;
            JsonToken value = parser.nextToken();
            if (value == JsonToken.VALUE_STRING) strings.put(path, parser.getString());
            else if (value == JsonToken.START_OBJECT && OBJECTS.contains(path)) read(parser, path + ".");
            else if (value == JsonToken.START_ARRAY && ARRAYS.contains(path)) {
                List<KubernetesObject> elements = new ArrayList<>();
                while (parser.nextToken() == JsonToken.START_OBJECT) elements.add(new KubernetesObject(parser));
                arrays.put(path, elements);
            } else parser.skipChildren();
        }
    }

    Optional<String> find(String path) {
        return Optional.ofNullable(strings.get(path));
    }

    /** Returns an empty string for a missing field. */
    String text(String path) {
        return strings.getOrDefault(path, "");
    }

    List<KubernetesObject> array(String path) {
        return arrays.getOrDefault(path, List.of());
    }
}
