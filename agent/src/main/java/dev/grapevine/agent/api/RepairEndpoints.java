package dev.grapevine.agent.api;

import static dev.grapevine.agent.http.Route.Methods.POST;
import static dev.grapevine.agent.http.Route.Methods.READ;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.JobAction;
import dev.grapevine.management.ManagementRequest.Mode;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** The writes of the CLI, for the dashboard's buttons. The node plans and logs them as it does for the CLI. See {@code openapi.json}. */
public record RepairEndpoints(ManagementAccess access) {
    /** @param refusal why this client may not write; empty if it may */
    private record Permission(String refusal) {}

    public List<Route> routes() {
        return List.of(
                route(READ, "/v1/repairs", request -> Response.json(new Permission(refusal(request)))),
                route(POST, "/v1/repairs/<repair>", this::repair));
    }

    private String refusal(Request request) {
        try {
            access.authorize(request);
            return "";
        } catch (HttpException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private Response repair(Request request) throws IOException {
        Management node = access.authorize(request);
        return Response.json(ManagementEndpoints.ask(node, write(request, mode(request), node)));
    }

    private static Mode mode(Request request) {
        return request.flag("dry-run") ? Mode.DRY_RUN : request.flag("force") ? Mode.FORCE : Mode.IF_SAFE;
    }

    /** The names are those of the commands. */
    private static ManagementRequest.Write write(Request request, Mode mode, Management node) throws IOException {
        return switch (request.pathParam()) {
            case "force-leave" -> new ManagementRequest.ForceLeave(request.queries("member"), mode);
            case "jobs/trigger" -> control(request, JobAction.TRIGGER, mode);
            case "jobs/pause" -> control(request, JobAction.PAUSE, mode);
            case "jobs/resume" -> control(request, JobAction.RESUME, mode);
            case "jobs/cancel" -> control(request, JobAction.CANCEL, mode);
            case "locks/release" ->
                new ManagementRequest.ReleaseLock(
                        request.query("group"), request.query("name"), number(request, "fencing-token"), mode);
            case "state/delete" -> new ManagementRequest.Delete(ManagementEndpoints.selection(request), mode);
            case "state/put" -> put(request, mode, node);
            case "state/quota" ->
                new ManagementRequest.SetQuota(request.query("collection"), number(request, "bytes"), mode);
            case "state/set-aside/import" ->
                new ManagementRequest.ImportSetAside(request.queries("collection"), false, mode);
            case "state/set-aside/discard" ->
                new ManagementRequest.DiscardSetAside(request.queries("collection"), mode);
            default -> throw new HttpException(404, "there is no repair '" + request.pathParam() + "'");
        };
    }

    private static ManagementRequest.Write control(Request request, JobAction action, Mode mode) {
        return new ManagementRequest.ControlJob(request.query("group"), request.query("name"), action, mode);
    }

    private static ManagementRequest.Write put(Request request, Mode mode, Management node) throws IOException {
        ManagementRequest.Selection selection = ManagementEndpoints.selection(request);
        byte[] value = request.body();
        if (value.length > ManagementRequest.Upload.MAX_BYTES)
            throw new HttpException(413, "the value is too large: use 'grapevine state put' with --file");
        long upload = ThreadLocalRandom.current().nextLong();
        ManagementEndpoints.ask(
                node,
                new ManagementRequest.Upload(upload, 0, Base64.getEncoder().encodeToString(value)));
        return new ManagementRequest.Put(selection.collection(), selection.type(), selection.keys(), upload, 0, mode);
    }

    private static long number(Request request, String name) {
        try {
            return Long.parseLong(request.query(name));
        } catch (NumberFormatException e) {
            throw new HttpException(400, name + " must be an integer: '" + request.query(name) + "'");
        }
    }
}
