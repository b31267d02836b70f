package dev.grapevine.agent.health;

import static dev.grapevine.agent.health.Fields.firstSet;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A check with its identity resolved. The component names are keys in the {@link ServiceStore}.
 *
 * @param serviceId empty for a check of the node
 */
record CheckDefinition(String id, String name, String serviceId, CheckType type, CheckSpec spec) {
    private static final String NODE_MAINTENANCE = "_node_maintenance";
    private static final String SERVICE_MAINTENANCE = "_service_maintenance:";

    /**
     * Returns the checks inside a service definition. Those without an id are numbered as Consul does.
     *
     * @throws HttpException if one is invalid
     */
    static List<CheckDefinition> of(Registration service, boolean allowScripts) {
        List<CheckSpec> specs = service.allChecks();
        Map<String, CheckDefinition> checks = new LinkedHashMap<>();
        for (CheckSpec spec : specs) {
            String numbered = "service:" + service.serviceId() + (specs.size() == 1 ? "" : ":" + (checks.size() + 1));
            String id = firstSet(spec.checkId(), spec.id(), numbered);
            String name = firstSet(spec.name(), "Service '" + service.serviceName() + "' check");
            if (checks.put(id, validated(id, name, service.serviceId(), spec, allowScripts)) != null)
                throw new HttpException(400, "duplicate check ID '" + id + "'");
        }
        return List.copyOf(checks.values());
    }

    /**
     * Returns a check that is defined on its own.
     *
     * @throws HttpException if it is invalid
     */
    static CheckDefinition of(CheckSpec spec, boolean allowScripts) {
        String id = firstSet(spec.id(), spec.checkId(), spec.name());
        if (id.isEmpty()) throw new HttpException(400, "the check's Name is missing");
        return validated(id, firstSet(spec.name(), id), firstSet(spec.serviceId()), spec, allowScripts);
    }

    private static CheckDefinition validated(
            String id, String name, String serviceId, CheckSpec spec, boolean allowScripts) {
        if (id.equals("serfHealth") || id.equals(NODE_MAINTENANCE) || id.startsWith(SERVICE_MAINTENANCE))
            throw new HttpException(400, "the check ID '" + id + "' is reserved: choose another");
        spec.validate(allowScripts);
        return new CheckDefinition(id, name, serviceId, spec.types().getFirst(), spec);
    }

    /** Returns the check that stands for the maintenance mode of a service, or of the node. */
    static CheckDefinition maintenance(String serviceId, String reason) {
        boolean isNode = serviceId.isEmpty();
        String notes = firstSet(
                reason,
                "Maintenance mode is enabled for this " + (isNode ? "node" : "service")
                        + ", but no reason was provided. This is a default message.");
        return new CheckDefinition(
                isNode ? NODE_MAINTENANCE : SERVICE_MAINTENANCE + serviceId,
                (isNode ? "Node" : "Service") + " Maintenance Mode",
                serviceId,
                CheckType.MAINTENANCE,
                Json.convertStrictly(Map.of("notes", notes), CheckSpec.class));
    }

    Check toCheck(Health health, String output) {
        return new Check(id, name, health, output, type.label(), firstSet(spec.notes()));
    }
}
