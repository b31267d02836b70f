package dev.grapevine.inspect.node;

import dev.grapevine.agent.catalog.ReportedCatalog;
import dev.grapevine.management.HealthReport;
import dev.grapevine.management.Management;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.MembersReport;
import dev.grapevine.management.MembersReport.MemberInfo;
import dev.grapevine.management.Paging;
import dev.grapevine.management.ServicesReport;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Follows a cluster through one member, and through another when that one stops answering. One thread polls; any may read. */
public final class RemoteCluster implements Management {
    /** Each may take a timeout, and behind a port forward only the first address can work. */
    private static final int ALTERNATIVES_PER_POLL = 3;

    private static final Duration MAX_AGE = Duration.ofSeconds(10);

    /** What one member has reported. */
    record Snapshot(
            NodeClient source,
            Instant time,
            HealthReport.MemberHealth health,
            List<MemberInfo> members,
            ReportedCatalog catalog) {}

    private final NodeClient first;
    private volatile Snapshot latest;
    private volatile @Nullable String failure;

    /** Fetches the first snapshot, and fails like any request if the member does not answer. */
    public RemoteCluster(NodeClient first) {
        this.first = first;
        latest = fetch(first);
    }

    private static Snapshot fetch(NodeClient source) {
        HealthReport.MemberHealth health =
                source.ask(new ManagementRequest.Health(false)).members().getFirst();
        List<MemberInfo> members =
                Paging.all(page -> source.ask(new ManagementRequest.Members("", page)), MembersReport::next).stream()
                        .flatMap(page -> page.members().stream())
                        .toList();
        if (members.stream()
                .anyMatch(member ->
                        member.name().equals(health.member()) && member.status().equals("left")))
            throw ManagementException.refused(
                    health.member() + " has left the cluster"); // it answers until it is closed
        List<ServicesReport.Instance> instances =
                Paging.all(page -> source.ask(new ManagementRequest.Services("", page)), ServicesReport::next).stream()
                        .flatMap(page -> page.instances().stream())
                        .toList();
        return new Snapshot(source, Instant.now(), health, members, new ReportedCatalog(members, instances));
    }

    /** Returns the name of the member that has answered last. */
    public String member() {
        return latest.health.member();
    }

    Snapshot latest() {
        return latest;
    }

    /** Returns why the latest snapshot is out of date; null if it is not. */
    @Nullable
    String error() {
        String failed = failure;
        Snapshot snapshot = latest;
        return failed == null && snapshot.time.plus(MAX_AGE).isBefore(Instant.now())
                ? snapshot.health.member() + " does not respond"
                : failed;
    }

    void poll() {
        String error = tryFetch(latest.source);
        if (error != null) for (String address : alternatives()) if (tryFetch(first.at(address)) == null) return;
        failure = error;
    }

    /** Returns the error; null after a success. */
    private @Nullable String tryFetch(NodeClient source) {
        try {
            latest = fetch(source);
            failure = null;
            return null;
        } catch (UncheckedIOException | ManagementException | IllegalArgumentException e) {
            // The last one: a name has no address any more.
            return String.valueOf(e.getMessage());
        }
    }

    /** Returns a few members, and the first address, whose name may lead to another member by now. */
    private List<String> alternatives() {
        List<MemberInfo> others = new ArrayList<>(latest.members);
        others.removeIf(member ->
                member.name().equals(latest.health.member()) || member.status().equals("left"));
        Collections.shuffle(others);
        if (failure == null)
            others.sort(
                    Comparator.comparing(member -> !member.status().equals("alive"))); // later, any may have returned
        return Stream.concat(
                        others.stream().limit(ALTERNATIVES_PER_POLL).map(MemberInfo::address),
                        Stream.of(first.address()))
                .distinct()
                .toList();
    }

    @Override
    public <R extends Record> R ask(ManagementRequest<R> request) {
        String error = error();
        if (error != null) throw ManagementException.refused(error);
        try {
            return latest.source.ask(request);
        } catch (IllegalArgumentException unknownHost) {
            throw ManagementException.refused(String.valueOf(unknownHost.getMessage()));
        }
    }
}
