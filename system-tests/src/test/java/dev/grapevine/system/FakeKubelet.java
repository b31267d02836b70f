package dev.grapevine.system;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the agent as a pod's specification says: with its arguments, variables, volumes and service account, in a network
 * namespace and with a read-only root. The distribution stands in for the image.
 */
record FakeKubelet(KubernetesApiServer server, TestNetwork network, Path folder, String namespace) {
    private static final String SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount/";

    /** Creates a pod from a template on the node {@code node-HOST}, and starts it. */
    ChildProcess run(JsonNode template, int host) throws IOException, InterruptedException {
        ObjectNode manifest = (ObjectNode) template.deepCopy();
        manifest.withObject("/metadata").put("name", "pod-" + host);
        manifest.withObject("/spec").put("nodeName", "node-" + host);
        send("POST", "pods", manifest.toString());
        JsonNode pod = send(
                "PATCH",
                "pods/pod-" + host + "/status",
                "{\"status\": {\"phase\": \"Running\", \"podIP\": \"" + network.address(host) + "\"}}");
        JsonNode container = pod.at("/spec/containers/0");

        List<String> command = new ArrayList<>(network.on(host));
        command.add(Path.of(Prerequisites.condaProgram("bubblewrap"))
                .resolveSibling("bwrap")
                .toString());
        mounts(pod, container).forEach(command::addAll);
        command.addAll(List.of("--dev", "/dev", "--remount-ro", "/", "--cap-drop", "ALL"));
        command.addAll(Distribution.command());
        container.get("args").forEach(argument -> command.add(argument.asString()));

        ProcessBuilder process = Distribution.process().command(command);
        URI api = URI.create(server.url());
        process.environment().put("KUBERNETES_SERVICE_HOST", api.getHost());
        process.environment().put("KUBERNETES_SERVICE_PORT", String.valueOf(api.getPort()));
        process.environment().put("GRAPEVINE_OPTS", "-Djava.io.tmpdir=/data"); // as in the image
        for (JsonNode variable : container.get("env"))
            process.environment().put(variable.get("name").asString(), valueOf(variable, pod));
        return new ChildProcess(process);
    }

    private List<List<String>> mounts(JsonNode pod, JsonNode container) throws IOException, InterruptedException {
        List<List<String>> mounts = new ArrayList<>();
        for (String path : List.of(
                "/usr",
                "/bin",
                "/lib",
                "/lib64",
                "/etc",
                "/proc",
                System.getProperty("java.home"),
                Distribution.home().toString())) mounts.add(List.of("--ro-bind-try", path, path));
        Map.of(
                        "token",
                        server.tokenOf(
                                namespace, pod.at("/spec/serviceAccountName").asString()),
                        "ca.crt",
                        server.caFile(),
                        "namespace",
                        Files.writeString(folder.resolve(namespace), namespace))
                .forEach((name, file) -> mounts.add(List.of("--ro-bind", file.toString(), SERVICE_ACCOUNT + name)));
        for (JsonNode mount : container.get("volumeMounts"))
            for (JsonNode volume : pod.at("/spec/volumes"))
                if (volume.get("name").equals(mount.get("name")))
                    mounts.add(List.of(
                            mount.has("readOnly") ? "--ro-bind" : "--bind",
                            fill(volume).toString(),
                            mount.get("mountPath").asString()));
        return mounts;
    }

    private Path fill(JsonNode volume) throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(folder, "volume");
        if (volume.has("configMap"))
            for (var file : data("configmaps", volume.at("/configMap/name")).properties())
                Files.writeString(
                        directory.resolve(file.getKey()), file.getValue().asString());
        if (volume.has("secret"))
            for (var file : data("secrets", volume.at("/secret/secretName")).properties())
                Files.write(directory.resolve(file.getKey()), file.getValue().binaryValue());
        return directory;
    }

    private String valueOf(JsonNode variable, JsonNode pod) throws IOException, InterruptedException {
        if (variable.has("value")) return variable.get("value").asString();
        JsonNode source = variable.get("valueFrom");
        if (source.has("fieldRef"))
            return pod.at("/" + source.at("/fieldRef/fieldPath").asString().replace('.', '/'))
                    .asString();
        JsonNode secret = data("secrets", source.at("/secretKeyRef/name"));
        return new String(secret.get(source.at("/secretKeyRef/key").asString()).binaryValue(), StandardCharsets.UTF_8);
    }

    private JsonNode data(String resource, JsonNode name) throws IOException, InterruptedException {
        return send("GET", resource + "/" + name.asString(), "").get("data");
    }

    private JsonNode send(String method, String path, String body) throws IOException, InterruptedException {
        return JsonMapper.shared().readTree(server.send(method, "/api/v1/namespaces/" + namespace + "/" + path, body));
    }
}
