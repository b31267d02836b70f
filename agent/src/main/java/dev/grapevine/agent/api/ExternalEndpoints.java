package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonAlias;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.health.ExternalRegistration;
import dev.grapevine.agent.health.ExternalServices;
import dev.grapevine.agent.health.Fields;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.membership.Member;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Consul's {@code /v1/catalog/register} and {@code deregister}, for hosts without an agent. */
record ExternalEndpoints(Catalog catalog, ExternalServices external, AgentEndpoints agent) {
    private record Deregistration(
            @Nullable String datacenter,
            @Nullable String node,
            @JsonAlias("service_id") @Nullable String serviceId,
            @JsonAlias("check_id") @Nullable String checkId) {}

    private record StoredResult(
            String host,
            String check,
            String agent,
            String probedBy,
            String outcome,
            String output,
            long ageMillis,
            boolean stale) {}

    /** Lists the stored results with their ages, which Consul's documents have no field for. */
    Response results() {
        long now = System.currentTimeMillis();
        List<StoredResult> results = new ArrayList<>();
        for (Host host : catalog.external().hosts())
            for (OfResult result : catalog.external().resultsOf(host.name()))
                results.add(new StoredResult(
                        host.name(),
                        result.checkId(),
                        result.agent(),
                        result.probedBy(),
                        result.outcome().name().toLowerCase(Locale.ROOT),
                        result.output(),
                        Math.max(0, now - result.checkedMillis()),
                        result.isStale(now)));
        results.sort(Comparator.comparing(StoredResult::host)
                .thenComparing(StoredResult::check)
                .thenComparing(StoredResult::agent));
        return Response.json(results);
    }

    Response register(Request request) throws IOException, InterruptedException {
        ExternalRegistration registration = request.json(ExternalRegistration.class);
        requireWritable(registration.datacenter());
        external.register(registration);
        return Consul.json(true);
    }

    Response deregister(Request request) throws IOException, InterruptedException {
        Deregistration target = request.json(Deregistration.class);
        String name = Objects.requireNonNullElse(target.node(), "");
        if (name.isEmpty()) throw new HttpException(400, "the field Node is missing");
        requireWritable(target.datacenter());
        String serviceId = Objects.requireNonNullElse(target.serviceId(), "");
        String checkId = Objects.requireNonNullElse(target.checkId(), "");
        Optional<Member> member = catalog.host(name).map(Host::member);
        if (member.isEmpty()) {
            new Consistency(catalog, request).beforeDeleteOfAllMatches();
            external.deregister(name, serviceId, checkId);
        } else if (serviceId.isEmpty() && checkId.isEmpty())
            agent.removeNode(member.get().name(), request);
        else
            throw new HttpException(
                    400,
                    "deregister a service or check at its own agent, " + name
                            + "; give only the Node to remove a failed host with all its services");
        return Consul.json(true);
    }

    /** Before its initial sync, an agent knows neither the members nor what a host already has. */
    private void requireWritable(@Nullable String datacenter) {
        if (Fields.isSet(datacenter) && !catalog.datacenter().equals(datacenter))
            throw new HttpException(500, "No path to datacenter");
        BlockingQuery.requireServable(catalog, true);
    }
}
