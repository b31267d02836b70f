package dev.grapevine.grpc;

import dev.grapevine.Grapevine;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.Subscription;
import dev.grapevine.runtime.ExtensionHost;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Follows one service for one channel. Its fields belong to the channel's synchronization context. */
final class ServiceResolver extends NameResolver {
    private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(5);
    private static final long INDEX_DELAY_MILLIS = 250; // the registry indexes synced state on another thread
    private static final long RETRY_MILLIS = 5_000; // no event tells that a host name resolves again

    // While it has a connection, round_robin ignores an error and an empty list. So this address, on which nothing can
    // listen, replaces the last instances first. A change of the policy would replace the channel's service config.
    private static final List<EquivalentAddressGroup> NOWHERE =
            List.of(new EquivalentAddressGroup(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)));

    private final Grapevine node;
    private final String service;
    private final Args args;
    private final SynchronizationContext context;
    private final List<Subscription> subscriptions = new ArrayList<>();
    private @Nullable Listener2 listener; // null before the start and after the shutdown
    private SynchronizationContext.@Nullable ScheduledHandle scheduled;
    private boolean isLookingUp;
    private boolean isOutdated; // something changed during the lookup
    private boolean hasInstances; // as last reported
    private boolean mayReportNone; // a node that has just started knows no instance yet, so calls wait

    ServiceResolver(Grapevine node, String service, Args args) {
        this.node = node;
        this.service = service;
        this.args = args;
        this.context = args.getSynchronizationContext();
    }

    @Override
    public String getServiceAuthority() {
        return service;
    }

    @Override
    public void start(Listener2 listener) {
        this.listener = listener;
        if (!node.isClosed()) {
            ExtensionHost host = ExtensionHost.of(node);
            subscriptions.add(host.listenInternally(() -> node.services().onChange(name -> {
                if (name.equalsIgnoreCase(service)) context.execute(this::refresh);
            })));
            // The owners of keys may have moved.
            subscriptions.add(host.listenInternally(() -> node.onMember(change -> context.execute(this::refresh))));
            node.initialSync(SYNC_TIMEOUT).whenComplete((done, timeout) -> context.execute(this::onSynced));
        }
        refresh();
    }

    private void onSynced() {
        if (!mayReportNone) schedule(INDEX_DELAY_MILLIS);
    }

    private void schedule(long delayMillis) {
        if (listener == null) return;
        if (scheduled != null) scheduled.cancel();
        Runnable retry = () -> {
            mayReportNone = true;
            refresh();
        };
        scheduled = context.schedule(retry, delayMillis, TimeUnit.MILLISECONDS, args.getScheduledExecutorService());
    }

    @Override
    public void refresh() {
        if (listener == null) return;
        isOutdated = isLookingUp;
        if (isLookingUp) return;
        isLookingUp = true;
        CompletableFuture.supplyAsync(this::lookUp, Objects.requireNonNull(args.getOffloadExecutor()))
                .whenComplete((lookup, error) -> context.execute(() -> onLookedUp(lookup, error)));
    }

    /** May block, for DNS. */
    private Lookup lookUp() {
        if (node.isClosed()) return new Lookup(service, List.of(), List.of(node.name() + " is closed"), List.of());
        List<EquivalentAddressGroup> endpoints = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (Instance instance : node.services().healthy(service)) {
            String member = instance.node().name();
            int port = instance.service().port().orElse(0);
            if (port == 0) {
                problems.add(member + " has registered no port");
                continue;
            }
            try {
                List<SocketAddress> addresses = new ArrayList<>();
                for (InetAddress host : InetAddress.getAllByName(instance.address()))
                    addresses.add(new InetSocketAddress(host, port));
                endpoints.add(new EquivalentAddressGroup(
                        addresses,
                        Attributes.newBuilder().set(Lookup.MEMBER, member).build()));
            } catch (UnknownHostException e) {
                problems.add("the address " + instance.address() + " of " + member + " does not resolve");
            }
        }
        return new Lookup(service, endpoints, problems, node.members());
    }

    private void onLookedUp(@Nullable Lookup lookup, @Nullable Throwable error) {
        isLookingUp = false;
        Listener2 channel = listener;
        if (channel == null) return;
        if (lookup == null)
            channel.onError(Status.UNAVAILABLE
                    .withDescription("cannot look up service " + service)
                    .withCause(error));
        else if (mayReportNone
                || !lookup.endpoints().isEmpty()
                || !lookup.problems().isEmpty()) report(channel, lookup);
        if (isOutdated) refresh();
    }

    private void report(Listener2 channel, Lookup lookup) {
        mayReportNone = true;
        if (!lookup.problems().isEmpty()) schedule(RETRY_MILLIS);
        boolean hadInstances = hasInstances;
        hasInstances = !lookup.endpoints().isEmpty();
        if (hasInstances) channel.onResult2(result(lookup, StatusOr.fromValue(lookup.endpoints())));
        else {
            if (hadInstances) channel.onResult2(result(lookup, StatusOr.fromValue(NOWHERE)));
            channel.onResult2(result(lookup, StatusOr.fromStatus(lookup.unavailable("is known"))));
        }
    }

    private static ResolutionResult result(Lookup lookup, StatusOr<List<EquivalentAddressGroup>> addresses) {
        return ResolutionResult.newBuilder()
                .setAddressesOrError(addresses)
                .setAttributes(Attributes.newBuilder().set(Lookup.KEY, lookup).build())
                .build();
    }

    @Override
    public void shutdown() {
        listener = null;
        if (scheduled != null) scheduled.cancel();
        subscriptions.forEach(Subscription::close);
    }
}
