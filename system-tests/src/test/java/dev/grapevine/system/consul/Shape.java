package dev.grapevine.system.consul;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/** The fields of a response with their types, and its Consul headers. The agent may have more than Consul, but not fewer. */
record Shape(Map<String, String> types) {
    /** Maps whose keys are data of the one agent rather than fields; and {@code Definition}, which has only zero values. */
    private static final Set<String> OPAQUE =
            Set.of("Meta", "NodeMeta", "DebugConfig", "Stats", "Labels", "Tags", "Definition");

    static Shape of(Side.Reply reply) {
        Map<String, String> types = new TreeMap<>();
        for (String header : reply.headers().keySet()) if (header.startsWith("x-consul")) types.put(header, "header");
        add(types, "", reply.json());
        return new Shape(types);
    }

    private static void add(Map<String, String> types, String path, JsonNode value) {
        if (value.isNull()) return;
        types.put(path, value.getNodeType().name());
        if (value.isArray()) value.forEach(element -> add(types, path + "[]", element));
        else if (!OPAQUE.contains(path.substring(path.lastIndexOf('.') + 1)))
            for (Map.Entry<String, JsonNode> field : value.properties())
                if (!field.getKey().equals("consul")) // the service of Consul's servers
                add(types, path + "." + field.getKey().replaceAll("web-\\d", "ID"), field.getValue());
    }

    /** Returns the outermost fields that {@code other} lacks or gives another type. Empty lists lack nothing. */
    List<String> missingIn(Shape other) {
        return types.keySet().stream()
                .filter(path -> !types.get(path).equals(other.types.get(path)))
                .filter(path -> !path.endsWith("[]") || other.types.containsKey(path))
                .filter(path -> other.types.containsKey(path.substring(0, Math.max(0, path.lastIndexOf('.')))))
                .toList();
    }
}
