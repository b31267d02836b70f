package dev.grapevine.seeds;

import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * What matters of a response to "list pods". It is parsed as a stream, because a pod takes several kilobytes.
 *
 * @param continueToken asks for the next page; empty on the last
 * @param message the explanation in an error response; otherwise empty
 */
record PodList(List<Pod> pods, String continueToken, String message) {
    /**
     * A pod, whose addresses are empty until it has them.
     *
     * @param killedAt when its grace period ends; null unless it is terminating
     */
    record Pod(String podIp, String hostIp, @Nullable Instant killedAt) {}

    private static final JsonFactory JSON = new JsonFactory();
    private static final Set<String> OBJECTS = Set.of("metadata", "status");

    static PodList parse(InputStream body) throws IOException {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), body)) {
            if (parser.nextToken() != JsonToken.START_OBJECT) throw new IOException("the response is no JSON object");
            List<Pod> pods = new ArrayList<>();
            Map<String, String> fields = new HashMap<>();
            readObject(parser, "", fields, pods);
            if (!Set.of("PodList", "Status").contains(fields.getOrDefault("kind", "")))
                throw new IOException("the response is not from a Kubernetes API server");
            return new PodList(pods, fields.getOrDefault("metadata.continue", ""), fields.getOrDefault("message", ""));
        } catch (JacksonException | DateTimeParseException e) {
            throw new IOException("cannot read the response: " + e.getMessage(), e);
        }
    }

    /** Collects the strings of an object and of its metadata and status by their paths, and the items as pods. */
    private static void readObject(JsonParser parser, String prefix, Map<String, String> fields, List<Pod> pods) {
        for (String name; (name = parser.nextName()) != null; ) {
            JsonToken value = parser.nextToken();
            if (value == JsonToken.VALUE_STRING) fields.put(prefix + name, parser.getString());
            else if (value == JsonToken.START_OBJECT && OBJECTS.contains(name))
                readObject(parser, prefix + name + ".", fields, pods);
            else if (value == JsonToken.START_ARRAY && (prefix + name).equals("items"))
                while (parser.nextToken() == JsonToken.START_OBJECT) pods.add(readPod(parser));
            else parser.skipChildren();
        }
    }

    private static Pod readPod(JsonParser parser) {
        Map<String, String> fields = new HashMap<>();
        readObject(parser, "", fields, new ArrayList<>());
        String deletion = fields.get("metadata.deletionTimestamp");
        return new Pod(
                fields.getOrDefault("status.podIP", ""),
                fields.getOrDefault("status.hostIP", ""),
                deletion == null ? null : Instant.parse(deletion));
    }
}
