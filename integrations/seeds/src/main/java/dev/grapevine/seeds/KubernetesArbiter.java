package dev.grapevine.seeds;

import static dev.grapevine.seeds.KubernetesApi.Resource.LEASES;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import dev.grapevine.Arbiter;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/**
 * An arbiter that keeps each record in an annotation of a Kubernetes Lease. It needs {@code get}, {@code create} and
 * {@code patch} on {@code leases} of the group {@code coordination.k8s.io}. The Leases have the label {@code
 * app.kubernetes.io/managed-by=grapevine}; they do not expire, and fencing tokens rely on their not being deleted.
 * Thread-safe.
 */
public final class KubernetesArbiter implements Arbiter {
    private static final JsonFactory JSON = new JsonFactory();
    private static final String VALUE = "grapevine.dev/value";
    private static final String VALUE_POINTER = "/metadata/annotations/" + VALUE.replace("/", "~1"); // RFC 6901

    private final String scope;
    private final KubernetesApi api;

    private KubernetesArbiter(String scope, KubernetesApi api) {
        this.scope = scope;
        this.api = api;
    }

    /** Returns an arbiter with the defaults of the pod that it runs in; see {@link #builder} and {@link Builder#build}. */
    public static KubernetesArbiter of(String scope) {
        return builder(scope).build();
    }

    /**
     * Returns a builder.
     *
     * @param scope any text that sets this cluster apart from others of its name in the namespace, such as the label
     *     selector of its pods. It must be the same on all members, and never change
     * @throws IllegalArgumentException if it is blank
     */
    public static Builder builder(String scope) {
        if (scope.isBlank())
            throw new IllegalArgumentException("the scope must not be blank: expected one such as app=orders");
        return new Builder(scope);
    }

    @Override
    public Optional<String> read(String key) throws IOException, InterruptedException {
        // Without a resourceVersion in the request, the API server answers with the most recent state.
        KubernetesApi.Response response = api.send("GET", LEASES, "/" + name(key), "");
        if (response.hasFailedWith(HTTP_NOT_FOUND)) return Optional.empty();
        return Optional.of(response.require("Lease")
                .find("metadata.annotations." + VALUE)
                .orElseThrow(() -> new IOException("the Lease " + name(key) + " has lost its annotation " + VALUE
                        + ": stop the program that edits it, and delete it")));
    }

    @Override
    public boolean compareAndSet(String key, @Nullable String expected, String value)
            throws IOException, InterruptedException {
        if (expected == null) return create(key, value);
        // The API server tests and replaces atomically, so one request does. A label that a tool adds is no conflict.
        KubernetesApi.Response response = api.send("PATCH", LEASES, "/" + name(key), patch(expected, value));
        if (response.hasFailedWith(HTTP_NOT_FOUND)) return false;
        // An admission policy refuses with the same status as a failed test.
        if (response.isUnprocessable() && !read(key).equals(Optional.of(expected))) return false;
        response.require("Lease");
        return true;
    }

    private boolean create(String key, String value) throws IOException, InterruptedException {
        KubernetesApi.Response response = api.send("POST", LEASES, "", newLease(key, value));
        if (response.hasFailedWith(HTTP_CONFLICT)) return false;
        response.require("Lease");
        return true;
    }

    private String name(String key) {
        return RecordNames.of(scope, key);
    }

    private static String patch(String expected, String value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
            json.writeStartArray();
            writeOperation(json, "test", expected);
            writeOperation(json, "replace", value);
            json.writeEndArray();
        }
        return text.toString();
    }

    private static void writeOperation(JsonGenerator json, String operation, String value) {
        json.writeStartObject()
                .writeStringProperty("op", operation)
                .writeStringProperty("path", VALUE_POINTER)
                .writeStringProperty("value", value)
                .writeEndObject();
    }

    private String newLease(String key, String value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
            json.writeStartObject().writeObjectPropertyStart("metadata");
            json.writeStringProperty("name", name(key));
            json.writeObjectPropertyStart("labels")
                    .writeStringProperty("app.kubernetes.io/managed-by", "grapevine")
                    .writeEndObject();
            json.writeObjectPropertyStart("annotations")
                    .writeStringProperty("grapevine.dev/scope", scope)
                    .writeStringProperty("grapevine.dev/key", key)
                    .writeStringProperty(VALUE, value)
                    .writeEndObject();
            json.writeEndObject().writeEndObject();
        }
        return text.toString();
    }

    @Override
    public void disconnect() {
        api.disconnect();
    }

    @Override
    public String toString() {
        return "Kubernetes Leases of " + scope + " in " + api.namespace();
    }

    /** Configures an arbiter. Each method throws {@link IllegalArgumentException} for an invalid value. Not thread-safe. */
    public static final class Builder {
        private final String scope;
        private final KubernetesAccess access = new KubernetesAccess();

        private Builder(String scope) {
            this.scope = scope;
        }

        /** Sets the Leases' namespace, the same on all members; the default is this pod's, and outside a pod {@code default}. */
        public Builder namespace(String namespace) {
            access.namespace(namespace);
            return this;
        }

        /** Sets the API server, as {@link KubernetesSeeds.Builder#apiServer} does. */
        public Builder apiServer(String url) {
            access.apiServer(url);
            return this;
        }

        /** Sets the file with the bearer token, which is read for every request; the default is the service account's. */
        public Builder tokenFile(Path file) {
            access.tokenFile(file);
            return this;
        }

        /** Sets the PEM file with the API server's certificate authorities; the default is the service account's. */
        public Builder caFile(Path file) {
            access.caFile(file);
            return this;
        }

        /**
         * Returns the arbiter, without contacting the API server.
         *
         * @throws IllegalArgumentException without an {@link #apiServer}, unless this is a pod with a service account
         */
        public KubernetesArbiter build() {
            return new KubernetesArbiter(scope, access.resolve(System.getenv(), KubernetesAccess.SERVICE_ACCOUNT));
        }
    }
}
