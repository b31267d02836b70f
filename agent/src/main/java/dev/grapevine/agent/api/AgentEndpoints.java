package dev.grapevine.agent.api;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.core.Address;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.RingsReport;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/** Consul's {@code /v1/agent} and {@code /v1/status}: this host's services and checks, and membership commands. */
record AgentEndpoints(Grapevine node, ManagementAccess access) {
    private static final long COMMAND_TIMEOUT_SECONDS = 10;

    /** Joins a seed. Rejects an unknown host up front, since the node would retry it indefinitely. */
    Response join(Request request) throws InterruptedException {
        String seed = request.pathParam();
        if (Address.parse(seed, 1) == null && !resolves(seed.replaceFirst(":[0-9]*$", "")))
            throw new HttpException(500, "unknown host: '" + seed + "'");
        HttpException.orBadRequest(() -> node.join(seed))
                .orTimeout(COMMAND_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        if (node.liveMembers() == 1)
            throw new HttpException(500, "no response from " + seed + " yet; the agent keeps retrying");
        return Response.EMPTY;
    }

    private static boolean resolves(String host) throws InterruptedException {
        FutureTask<InetAddress> lookup = new FutureTask<>(() -> InetAddress.getByName(host));
        Thread.ofPlatform().start(lookup); // a lookup would pin the carrier of this virtual thread
        try {
            return lookup.get() != null;
        } catch (ExecutionException unknownHost) {
            return false;
        }
    }

    Response forceLeave(Request request) {
        return removeNode(request.pathParam(), request);
    }

    /** Removes a failed member with all its services. Idempotent, since clients call it once per service. */
    Response removeNode(String name, Request request) {
        Management management = access.authorize(request);
        Member member = Optional.of(name)
                .filter(Member::isValidName)
                .flatMap(node::member)
                .orElse(null);
        if (member == null
                && !(Member.isValidName(name) && ExtensionHost.of(node).wasPeer(name)))
            throw new HttpException(404, "unknown member '" + name + "'");
        if (member != null && member.isLive())
            throw new HttpException(409, name + " is alive: stop it, or deregister its services at its own agent");
        if (member != null && member.status() == Status.LEFT) return Response.EMPTY;
        String caller = "the HTTP client " + request.remoteAddress();
        for (RingsReport.RingInfo ring :
                management.ask(new ManagementRequest.Rings("", "")).rings())
            if (ring.expected() > 0
                    && ring.ownedShare() == 0
                    && ring.members().stream().anyMatch(each -> each.name().equals(name)))
                throw new HttpException(
                        409,
                        "removing " + name + " could give the keys of ring " + ring.name()
                                + " two owners: use grapevine force-leave");
        LoggerFactory.getLogger(Grapevine.class)
                .info("{}: audit: {} ordered: remove {} from the cluster", node.name(), caller, name);
        node.forceLeave(name)
                .orTimeout(COMMAND_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        return Response.EMPTY;
    }
}
