package dev.grapevine.node.management;

import dev.grapevine.NodeHealth;
import dev.grapevine.core.Address;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.tasks.KeyedExecutor;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.Inspection;
import dev.grapevine.stack.InspectionReport;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeEvent.InspectionRequested;
import dev.grapevine.stack.NodeSettings;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of tools, and those that members send on their behalf, off the event loop. Requests of one kind run one at a time.
 * So a scan of the state delays no health check, and two members that ask each other cannot deadlock.
 */
public final class InspectionHandler {
    private static final int MAX_MEMBERS = 20_000; // per response; about 5 MB
    private static final int MAX_QUEUED = 64;
    private static final byte[] REJECTED = {};

    private final MemberList memberList;
    private final HealthMonitor health;
    private final Supplier<Map<String, Long>> metrics;
    private final Driver driver;
    private final KeyedExecutor executor;
    private final boolean allowed;
    private final LocalManagement management;
    private final boolean acceptsPlaintext;
    private final AtomicInteger queuedOfTools = new AtomicInteger();
    private final AtomicInteger queuedOfPeers = new AtomicInteger();

    public InspectionHandler(
            MemberList memberList,
            HealthMonitor health,
            Supplier<Map<String, Long>> metrics,
            Driver driver,
            LocalManagement management,
            NodeSettings settings,
            boolean allowed) {
        this.memberList = memberList;
        this.health = health;
        this.metrics = metrics;
        this.driver = driver;
        this.executor = new KeyedExecutor(driver.executor());
        this.management = management;
        this.acceptsPlaintext = settings.transport().acceptsPlaintext(settings.keys() != null);
        this.allowed = allowed;
    }

    /** Called on the event loop. */
    public void onRequest(InspectionRequested event) {
        byte[] request = event.request().management();
        enqueue(queuedOfTools, "tool " + ManagementCodec.kindOf(request), () -> {
            byte[] response = !allowed
                    ? REJECTED
                    : request.length == 0
                            ? report(event.request().member()).encode()
                            : respond(() -> {
                                ManagementRequest<?> decoded =
                                        ManagementCodec.decodeRequest(ManagementRequest.class, request);
                                return management
                                        .as(callerOf(
                                                event.from(), event.identity(), driver.address(), acceptsPlaintext))
                                        .ask(decoded);
                            });
            driver.post(new NodeCommand.RespondToInspection(event.stream(), response));
        });
    }

    /** Called on the event loop. */
    public void onPeerRequest(RequestReceived request) {
        if (request.payload().length > Inspection.MAX_REQUEST_BYTES) return;
        enqueue(queuedOfPeers, "peer " + ManagementCodec.kindOf(request.payload()), () -> {
            if (driver.machineNanos() >= request.deadlineNanos()) return;
            byte[] response = respond(() -> {
                if (!allowed) throw ManagementException.refused("has disabled inspection");
                return management.servePeer(
                        ManagementCodec.decodeRequest(PeerRequest.class, request.payload()),
                        request.sender() + certificate(request.identity()));
            });
            driver.post(new RpcCommand.Respond(request, RpcStatus.OK, response));
        });
    }

    /** Requests beyond the queue limit are dropped, and their senders time out. */
    private void enqueue(AtomicInteger queued, String kind, Runnable task) {
        if (queued.get() >= MAX_QUEUED) return;
        queued.incrementAndGet();
        executor.execute(kind, () -> {
            try {
                task.run();
            } finally {
                queued.decrementAndGet();
            }
        });
    }

    private static byte[] respond(Supplier<Record> response) {
        try {
            return ManagementCodec.encodeResponse(response.get());
        } catch (RuntimeException e) {
            return ManagementCodec.encodeRejection(LocalManagement.rejectionFor(e));
        }
    }

    static LocalManagement.Caller callerOf(
            Address from, @Nullable PeerIdentity identity, Address own, boolean acceptsPlaintext) {
        boolean isOwnHost = from.isLoopback() || from.withPort(own.port()).equals(own);
        return new LocalManagement.Caller(
                from + certificate(identity), !acceptsPlaintext || identity != null || isOwnHost);
    }

    private static String certificate(@Nullable PeerIdentity identity) {
        return identity == null ? "" : " (certificate " + identity.subject() + " " + identity.alternativeNames() + ")";
    }

    private InspectionReport report(String memberName) {
        List<Member> all = memberList.all();
        List<InspectionReport.MemberInfo> selected = all.stream()
                .filter(member -> memberName.isEmpty() || member.name().equals(memberName))
                .limit(MAX_MEMBERS)
                .map(member -> describe(member, !memberName.isEmpty()))
                .toList();
        String address = memberList
                .find(memberList.self())
                .map(Member::address)
                .orElse(driver.address())
                .toString();
        return new InspectionReport(
                memberList.self(),
                address,
                health.health()
                        .reason(NodeHealth.Kind.NAME_CONFLICT)
                        .map(NodeHealth.Reason::message)
                        .orElse(null),
                all.size(),
                selected,
                metrics.get());
    }

    private InspectionReport.MemberInfo describe(Member member, boolean allEvidence) {
        List<Evidence> evidence =
                allEvidence || member.status() != Status.ALIVE ? memberList.why(member.name()) : List.of();
        return new InspectionReport.MemberInfo(
                member.name(),
                member.status().name().toLowerCase(Locale.ROOT),
                member.address().toString(),
                member.tags().asMap(),
                evidence.stream()
                        .skip(allEvidence ? 0 : Math.max(0, evidence.size() - 1))
                        .map(Evidence::describe)
                        .toList());
    }
}
