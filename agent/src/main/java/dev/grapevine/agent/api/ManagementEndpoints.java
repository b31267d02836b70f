package dev.grapevine.agent.api;

import static dev.grapevine.agent.http.Route.Methods.READ;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.MemberEvidence;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.management.CoordinationReport.Part;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WhyReport;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Function;

/**
 * The reports that the CLI prints, for the dashboard. None changes anything. See {@code openapi.json}.
 *
 * @param isAuthenticated whether clients must present a token, without which only local ones get the application's data
 */
public record ManagementEndpoints(Management management, boolean isAuthenticated) {
    private static final int DEFAULT_LIMIT = 100;

    public List<Route> routes() {
        return List.of(
                report("health", request -> new ManagementRequest.Health(true)),
                report("members", request -> new ManagementRequest.Members(request.query("status"), paging(request))),
                report("history", request -> new ManagementRequest.History(request.query("member"))),
                report("jobs", request -> coordination(Part.JOBS, request)),
                report("locks", request -> coordination(Part.LOCKS, request)),
                report("limits", request -> coordination(Part.LIMITS, request)),
                report("set-aside", request -> new ManagementRequest.ListSetAside()),
                report("rings", request -> new ManagementRequest.Rings(request.query("ring"), request.query("key"))),
                report("state", request -> new ManagementRequest.State(request.query("prefix"), paging(request))),
                report("entries", this::entries),
                report("topics", request -> new ManagementRequest.Topics(request.query("topic"), paging(request))),
                route(READ, "/v1/why/<member>", this::why));
    }

    private Route report(String name, Function<Request, ManagementRequest<?>> parser) {
        return route(READ, "/v1/management/" + name, request -> Response.json(ask(parser.apply(request))));
    }

    private static ManagementRequest.Coordination coordination(Part part, Request request) {
        return new ManagementRequest.Coordination(part, request.query("group"), request.query("name"), paging(request));
    }

    private ManagementRequest.Entries entries(Request request) {
        if (!isAuthenticated && !request.isLocal())
            throw new HttpException(403, "another host needs a token to read entries: set http.token");
        return new ManagementRequest.Entries(selection(request), paging(request));
    }

    static ManagementRequest.Selection selection(Request request) {
        String collection = request.query("collection");
        if (collection.startsWith("grapevine/")) // the checks of external services may have passwords
        throw new HttpException(403, "internal collections are not served over HTTP: use 'grapevine state'");
        return new ManagementRequest.Selection(
                collection, request.query("type"), request.query("prefix"), request.queries("key"));
    }

    private Response why(Request request) {
        WhyReport report = ask(new ManagementRequest.Why(request.pathParam()));
        return Response.json(new MemberEvidence(
                report.member().name(),
                report.evidence().stream().map(WhyReport.Item::message).toList()));
    }

    private static Paging paging(Request request) {
        try {
            return new Paging(
                    request.query("from"),
                    request.has("limit") ? Integer.parseInt(request.query("limit")) : DEFAULT_LIMIT);
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, "limit must be a number from 1 to " + Paging.MAX_LIMIT);
        }
    }

    private <R extends Record> R ask(ManagementRequest<R> request) {
        return ask(management, request);
    }

    static <R extends Record> R ask(Management management, ManagementRequest<R> request) {
        try {
            return management.ask(request);
        } catch (ManagementException e) {
            throw new HttpException(e.isInvalid() ? 404 : 503, String.valueOf(e.getMessage()));
        } catch (UncheckedIOException e) {
            throw new HttpException(503, String.valueOf(e.getMessage()));
        }
    }
}
