package dev.grapevine.agent.api;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.health.CheckSpec;
import dev.grapevine.agent.health.Fields;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.health.Registration;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The part of Consul's {@code /v1/agent} that changes this host's services, checks and maintenance mode. */
record RegistrationEndpoints(LocalServices local, boolean authenticated) {
    private record CheckUpdate(
            @Nullable String status, @Nullable String output) {}

    Response registerService(Request request) throws IOException {
        Registration registration = request.json(Registration.class);
        authorizeScripts(registration.allChecks());
        local.register(registration, request.flag("replace-existing-checks"));
        return Response.EMPTY;
    }

    Response deregisterService(Request request) {
        local.deregister(request.pathParam());
        return Response.EMPTY;
    }

    Response serviceMaintenance(Request request) {
        local.setMaintenance(request.pathParam(), enable(request), request.query("reason"));
        return Response.EMPTY;
    }

    Response nodeMaintenance(Request request) {
        local.setNodeMaintenance(enable(request), request.query("reason"));
        return Response.EMPTY;
    }

    private static boolean enable(Request request) {
        if (request.query("enable").isEmpty()) throw new HttpException(400, "add ?enable=true or ?enable=false");
        return request.flag("enable");
    }

    Response registerCheck(Request request) throws IOException {
        CheckSpec check = request.json(CheckSpec.class);
        if (!Fields.isSet(check.name())) throw new HttpException(400, "the check's Name is missing");
        authorizeScripts(List.of(check));
        local.addCheck(check);
        return Response.EMPTY;
    }

    Response deregisterCheck(Request request) {
        local.removeCheck(request.pathParam());
        return Response.EMPTY;
    }

    Response setCheck(Request request, Health health) {
        local.report(request.pathParam(), health, request.query("note"));
        return Response.EMPTY;
    }

    Response updateCheck(Request request) throws IOException {
        CheckUpdate update = request.json(CheckUpdate.class);
        if (!Fields.isSet(update.status())) throw new HttpException(400, "the field Status is missing");
        Health health = Fields.health(update.status(), Health.CRITICAL);
        local.report(request.pathParam(), health, Objects.requireNonNullElse(update.output(), ""));
        return Response.EMPTY;
    }

    /** Rejects script checks without a token: anyone who can reach the port could run programs as the agent's user. */
    private void authorizeScripts(List<CheckSpec> checks) {
        if (!authenticated && checks.stream().anyMatch(check -> !check.command().isEmpty()))
            throw new HttpException(
                    403,
                    "registering a script check requires checks.scripts = true and http.token;"
                            + " or define the service in the configuration file");
    }
}
