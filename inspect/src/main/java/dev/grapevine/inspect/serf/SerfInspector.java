package dev.grapevine.inspect.serf;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.Responses;
import dev.grapevine.inspect.SnapshotSource;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Inspects a Serf cluster: asks its members for their state, and combines what they report. */
public final class SerfInspector implements SnapshotSource {
    private static final int MAX_QUERIED = 50; // per snapshot
    private static final Duration PROBE_POLL_INTERVAL = Duration.ofSeconds(2);

    private final SerfClient client;
    private final SerfApplication application;
    private final SerfReachability reachability;
    private final SerfTcpProbe tcp;
    private final @Nullable SerfRttEstimator rttEstimator;
    private InetSocketAddress source;
    private Map<String, SerfState.Member> known = Map.of();
    private final Map<String, Long> clocks = new HashMap<>(); // in the last response of each member
    private final Set<String> forgotten = new HashSet<>(); // known only to members that have since lost their state

    /**
     * @param application the system that the cluster may turn out to belong to
     * @param measureRtt whether to fetch coordinates too, to estimate round-trip times
     * @param probesTcp whether to test TCP between the members, by advancing a Lamport clock on each
     */
    public SerfInspector(
            SerfClient client,
            SerfApplication application,
            InetSocketAddress firstContact,
            boolean measureRtt,
            boolean probesTcp) {
        this.client = client;
        this.application = application;
        this.reachability = new SerfReachability(client::newPacketCodec);
        this.tcp = new SerfTcpProbe(client, probesTcp);
        this.source = firstContact;
        this.rttEstimator = measureRtt ? new SerfRttEstimator(client::newPacketCodec) : null;
    }

    /**
     * Queries the member that responded last time, and then the members that it lists or that were known before.
     *
     * @throws IOException if no member responds; the message suggests a remedy
     */
    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        client.reloadKeys();
        SerfState primary;
        Responses<SerfState> responses = new Responses<>();
        try {
            primary = fetchSource();
            Map<String, SerfState.Member> candidates = new TreeMap<>(known);
            primary.members().forEach((name, member) -> candidates.put(name, complete(name, member)));
            query(candidates, responses);
        } catch (IOException e) {
            query(known, responses);
            if (responses.byName().isEmpty())
                throw known.size() > 1 ? new IOException("no known member responds; " + e.getMessage(), e) : e;
            Map.Entry<String, SerfState> first = responses.byName().firstEntry();
            primary = first.getValue();
            source = Objects.requireNonNull(
                    Objects.requireNonNull(known.get(first.getKey())).address());
        }
        query(merge(primary, responses), responses); // the responses may have named further members
        known = withForgotten(merge(primary, responses), responses);

        List<MemberInfo> members = members();
        boolean isApplication = application.recognizes(members);
        List<ClusterEvent> events = new ArrayList<>();
        for (PushPullState.Slot slot : primary.events())
            for (PushPullState.BufferedEvent event : slot.events())
                events.add(toEvent(slot.lTime(), event, isApplication));
        return new InspectionSnapshot(
                isApplication ? application.name() : "Serf",
                SerfState.format(source),
                health(members, responses.byName(), isApplication),
                members,
                views(responses),
                List.of(),
                events);
    }

    /** Takes snapshots until the test of TCP has a result, which takes the members' next push/pull. */
    public InspectionSnapshot awaitTcpProbe() throws IOException, InterruptedException {
        while (true) {
            InspectionSnapshot snapshot = snapshot();
            if (!tcp.isWaiting()) return snapshot;
            Thread.sleep(PROBE_POLL_INTERVAL);
        }
    }

    private ClusterHealth health(List<MemberInfo> members, Map<String, SerfState> states, boolean isApplication)
            throws InterruptedException {
        Condition responding = SerfHealth.members(members, states.size());
        List<Condition> conditions = new ArrayList<>(List.of(
                responding,
                SerfHealth.views(states),
                reachability.test(alive(), states.keySet()),
                tcp.test(alive(), states)));
        if (isApplication) conditions.addAll(application.conditions(known, states.keySet()));
        return ClusterHealth.of(
                conditions,
                responding.evidence() + " over TCP and UDP"
                        + (isApplication ? ", and " + application.ifHealthy() : ""));
    }

    private SerfState fetchSource() throws IOException {
        SerfState state = SerfState.of(client.pushPull(source));
        if (!known.isEmpty()
                && Collections.disjoint(known.keySet(), state.members().keySet()))
            throw new IOException(SerfState.format(source) + " now belongs to another cluster");
        return state;
    }

    /** Adds the last known address and tags to a member that is no longer gossiped with them. */
    private SerfState.Member complete(String name, SerfState.Member member) {
        SerfState.Member before = known.get(name);
        return member.address() != null || before == null
                ? member
                : new SerfState.Member(member.status(), before.address(), before.tags());
    }

    /**
     * Asks a sample of the members that have not been asked yet. It includes failed ones, which respond if they are on
     * the other side of a split.
     */
    private void query(Map<String, SerfState.Member> candidates, Responses<SerfState> responses)
            throws InterruptedException {
        List<Map.Entry<String, SerfState.Member>> alive = new ArrayList<>();
        List<Map.Entry<String, SerfState.Member>> others = new ArrayList<>();
        for (Map.Entry<String, SerfState.Member> entry : candidates.entrySet()) {
            SerfState.Member member = entry.getValue();
            if (member.address() != null && !member.status().equals("left") && !responses.contains(entry.getKey()))
                (member.status().equals("alive") ? alive : others).add(entry);
        }
        Collections.shuffle(alive);
        Collections.shuffle(others);
        int reserved = Math.min(others.size(), MAX_QUERIED / 2);
        List<Map.Entry<String, SerfState.Member>> sample = new ArrayList<>(others);
        sample.addAll(reserved, alive);

        responses.ask(
                sample.stream()
                        .limit(MAX_QUERIED - responses.size())
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
                (name, member) -> fetch(name, Objects.requireNonNull(member.address())));
    }

    private SerfState fetch(String name, InetSocketAddress address) throws IOException {
        SerfState state = SerfState.of(client.pushPull(address));
        SerfState.Member self = state.members().get(name);
        // A member that is leaving already lists itself as left.
        if (self == null || !address.equals(self.address()) || self.status().equals("failed"))
            throw new IOException("another node responds at " + SerfState.format(address));
        return state;
    }

    /** Returns every member that some response lists, with the status that the evidence supports. */
    private Map<String, SerfState.Member> merge(SerfState primary, Responses<SerfState> responses) {
        List<SerfState> credible = SerfHealth.credible(responses.byName());
        List<SerfState> states = new ArrayList<>(credible); // the first decides about a member that was not asked
        states.add(primary);
        states.addAll(responses.byName().values());
        Map<String, SerfState.Member> merged = new TreeMap<>();
        for (SerfState state : states)
            state.members()
                    .forEach((name, member) -> merged.merge(
                            name,
                            member,
                            (first, next) -> first.address() == null && next.address() != null
                                    ? new SerfState.Member(first.status(), next.address(), next.tags())
                                    : first));
        merged.replaceAll((name, member) -> {
            SerfState own = responses.byName().get(name);
            if (own != null) return Objects.requireNonNull(own.members().get(name));
            SerfState.Member listed = complete(name, member);
            return responses.errors().containsKey(name)
                    ? new SerfState.Member(
                            statusOfSilent(name, states, credible.isEmpty() ? states : credible),
                            listed.address(),
                            listed.tags())
                    : listed;
        });
        return merged;
    }

    /** Keeps the members that nobody lists any more because the survivors have restarted. They have not left. */
    private Map<String, SerfState.Member> withForgotten(
            Map<String, SerfState.Member> listed, Responses<SerfState> responses) {
        // The members' clocks differ, so only those of the same members can be compared.
        long earlier = 0;
        long latest = 0;
        for (Map.Entry<String, SerfState> response : responses.byName().entrySet()) {
            long clock = response.getValue().clock();
            earlier = Math.max(earlier, clocks.getOrDefault(response.getKey(), 0L));
            latest = Math.max(latest, clock);
            clocks.put(response.getKey(), clock);
        }
        if (latest < earlier)
            known.forEach((name, member) -> {
                if (!member.status().equals("left")) forgotten.add(name);
            });
        forgotten.removeAll(listed.keySet());
        for (String name : forgotten) listed.put(name, complete(name, new SerfState.Member("unknown", null, Map.of())));
        clocks.keySet().retainAll(listed.keySet());
        return listed;
    }

    /** Returns the status of a member that does not respond. That others list it as alive may be out of date. */
    private static String statusOfSilent(String name, List<SerfState> states, List<SerfState> credible) {
        if (states.stream().anyMatch(state -> state.statusOf(name).equals("left"))) return "left";
        for (String status : List.of("failed", "suspect"))
            if (credible.stream().anyMatch(state -> state.statusOf(name).equals(status))) return status;
        return "unknown";
    }

    private Map<String, InetSocketAddress> alive() {
        Map<String, InetSocketAddress> alive = new TreeMap<>();
        known.forEach((name, member) -> {
            InetSocketAddress address = member.address();
            if (address != null && member.status().equals("alive")) alive.put(name, address);
        });
        return alive;
    }

    private List<MemberInfo> members() throws IOException {
        Map<String, Double> millis = rttEstimator == null ? Map.of() : rttEstimator.estimate(source, alive());
        List<MemberInfo> members = new ArrayList<>();
        known.forEach((name, member) -> members.add(new MemberInfo(
                name, SerfState.format(member.address()), member.status(), member.tags(), millis.get(name))));
        return members;
    }

    private List<MemberView> views(Responses<SerfState> responses) {
        List<MemberView> views = new ArrayList<>();
        responses.byName().forEach((name, state) -> {
            Map<String, String> statuses = new TreeMap<>();
            state.members().forEach((other, member) -> statuses.put(other, member.status()));
            views.add(MemberView.of(name, statuses));
        });
        responses.errors().forEach((name, error) -> views.add(MemberView.unreachable(name, error)));
        return MemberView.ofLists(views, known.keySet());
    }

    private ClusterEvent toEvent(long lTime, PushPullState.BufferedEvent event, boolean isApplication) {
        Bytes payload = Objects.requireNonNullElse(event.payload(), Bytes.EMPTY);
        String evidence = "Lamport time " + lTime;
        ClusterEvent decoded = isApplication ? application.decode(event.name(), payload, evidence) : null;
        return decoded != null ? decoded : ClusterEvent.userEvent("", event.name(), payload.asString(), evidence);
    }
}
