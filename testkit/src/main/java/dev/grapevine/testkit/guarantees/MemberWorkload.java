package dev.grapevine.testkit.guarantees;

import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.testkit.faults.AddressReuse;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Records what each process thinks of the other members and of its own health. It is part of every history. */
final class MemberWorkload implements Workload {
    /** The process has learned of another member for the first time. */
    record Joined() {}

    /** Returns whether a process had met another one by some time. */
    static boolean hadJoined(Instance instance, double at) {
        return instance.history().events(Joined.class).stream()
                .anyMatch(joined -> joined.instance() == instance && joined.at() <= at);
    }

    /**
     * Returns whether a process had seen another by some time, or had met one that had seen it before. A member that is
     * first heard of as failed causes no event.
     */
    static boolean hadHeardOf(Instance instance, Instance other, double at) {
        return firstSeen(instance, other) <= at
                || instance.history().instances().stream().anyMatch(third -> {
                    double met = firstSeen(instance, third);
                    // One that has not seen it in turn was only hearsay, and has told it nothing.
                    return met <= at && firstSeen(third, instance) <= at && firstSeen(third, other) <= met;
                });
    }

    private static double firstSeen(Instance instance, Instance other) {
        for (Event<Sees> sees : instance.history().events(Sees.class))
            if (sees.instance() == instance
                    && sees.fact().member().equals(other.name())
                    && sees.at() >= other.startedAt()
                    && sees.at() <= other.endedAt()) return sees.at();
        return History.NEVER;
    }

    /** The process is the first that holds application data. */
    record FirstData() {}

    record DeclaredFailed(String member) {}

    /** Any other change of another member, for the reader of a timeline. */
    record Sees(String member, MembershipEvent.Kind change) {}

    /** The generation under which the process lists itself. */
    record Generation(long generation) {}

    /** What its health reports; recorded when the kinds change. */
    record Alarms(List<NodeHealth.Kind> kinds, boolean isCurrent, List<String> messages) {}

    record Reason(NodeHealth.Kind kind, List<String> affected, String message) {}

    record FinalHealth(List<Reason> reasons, long failedMembers) {}

    /** For which reasons the process has rejected packets, as the tags of {@link Metric#PACKETS_BAD} name them. */
    record BadPackets(List<String> reasons) {}

    private final Set<Instance> joined = new HashSet<>();
    private final Map<Instance, Long> generations = new HashMap<>();
    private final Map<Instance, List<NodeHealth.Kind>> alarms = new HashMap<>();
    private boolean hasSeenData;

    @Override
    public void start(Instance instance) {
        instance.node().onMember(change -> {
            String name = change.member().name();
            if (name.equals(instance.name())) return;
            if (name.startsWith(AddressReuse.PREFIX))
                instance.record(new AddressReuse.Merged(instance + " has heard of " + name));
            if (joined.add(instance)) instance.record(new Joined());
            instance.record(
                    change.kind() == MembershipEvent.Kind.FAILED
                            ? new DeclaredFailed(name)
                            : new Sees(name, change.kind()));
        });
    }

    @Override
    public void step(Instance instance) {}

    @Override
    public void sample(Instance instance) {
        instance.node().member(instance.name()).map(Member::generation).ifPresent(generation -> {
            if (!generation.equals(generations.put(instance, generation))) instance.record(new Generation(generation));
        });
        if (!hasSeenData && instance.node().state().status().usedBytes() > 0) {
            hasSeenData = true;
            instance.record(new FirstData());
        }
        NodeHealth health = instance.node().health();
        List<NodeHealth.Kind> kinds =
                health.reasons().stream().map(NodeHealth.Reason::kind).toList();
        if (!kinds.equals(alarms.put(instance, kinds)))
            instance.record(new Alarms(
                    kinds,
                    health.isCurrent(),
                    health.reasons().stream().map(NodeHealth.Reason::message).toList()));
    }

    @Override
    public void beforeEnd(Instance instance) {
        instance.record(new BadPackets(instance.node().meters().read(Metric.PACKETS_BAD::equals).stream()
                .filter(sample -> sample.value() > 0)
                .map(sample -> sample.tags().getLast())
                .toList()));
    }

    @Override
    public void finish(Instance instance) {
        beforeEnd(instance);
        instance.record(new FinalHealth(
                instance.node().health().reasons().stream()
                        .map(reason -> new Reason(reason.kind(), reason.affected(), reason.message()))
                        .toList(),
                instance.node().members().stream()
                        .filter(member -> member.status() == Status.FAILED)
                        .count()));
    }

    /** Returns the live members that run the workloads. */
    static List<String> liveMembers(Instance instance) {
        boolean isReal = instance.history().setup().has(Option.REAL_PROCESSES);
        return instance.node().members().stream()
                .filter(member ->
                        member.isLive() && (!isReal || member.tags().asMap().containsKey(Guarantees.TAG)))
                .map(Member::name)
                .toList();
    }

    /** Returns whether the final reads were made in a cluster that had been healthy for long enough. */
    static boolean hasSettled(History history) {
        return history.isHealthy(history.now() - History.EVENTUALLY, history.now());
    }
}
