package dev.grapevine.history;

import dev.grapevine.NodeHealth;
import dev.grapevine.history.Strangers.AddressReused;
import dev.grapevine.history.Strangers.Merged;
import dev.grapevine.transport.TransportMode;
import java.util.List;
import java.util.function.BiConsumer;

/** Reused addresses, and what a node says about its network. */
final class NetworkInvariants {
    /** The health of a survivor at the end of the run. */
    record FinalHealth(NodeHealth health, long failedMembers) {}

    /** The health of a process that has been cut off from all others for more than ten seconds. */
    record HealthWhileAlone(NodeHealth health) {}

    static final List<Invariant> ALL = List.of(
            new Invariant("no-accidental-merge", NetworkInvariants::noAccidentalMerge),
            new Invariant("health-is-true", NetworkInvariants::healthIsTrue),
            new Invariant("detours-are-visible", NetworkInvariants::detoursAreVisible),
            new Invariant("isolation-is-visible", NetworkInvariants::isolationIsVisible));

    private NetworkInvariants() {}

    private static void noAccidentalMerge(History history, Checks checks) {
        List<Event<Merged>> merges = history.events(Merged.class);
        for (Event<AddressReused> reuse : history.events(AddressReused.class))
            checks.require(
                    merges.isEmpty(),
                    merges.isEmpty() ? reuse : merges.getFirst(),
                    "AddressReused",
                    () -> "the two applications have met");
    }

    private static void healthIsTrue(History history, Checks checks) {
        forAllFinalReports(history, (report, peers) -> {
            Instance self = report.instance();
            boolean isTrue = report.fact().health().reasons().stream().allMatch(reason -> {
                // Some member must know why. Whether the ring may have stopped is for every-key-owned to judge.
                if (reason.kind() == NodeHealth.Kind.RING_UNAVAILABLE)
                    return history.events(FinalHealth.class).stream()
                            .flatMap(other -> other.fact().health().reason(reason.kind()).stream())
                            .anyMatch(other -> other.message().matches(".*(no quorum|waiting for seeds).*"));
                if (reason.kind() == NodeHealth.Kind.QUORUM_LOST
                        || reason.affected().equals(List.of("replicatedToQuorum")))
                    return report.fact().failedMembers() > peers.size();
                List<String> affected = peers.stream()
                        .filter(peer -> hasFault(history.plan().network(), reason.kind(), self, peer))
                        .map(peer -> peer.name)
                        .toList();
                return !reason.members().isEmpty() && affected.containsAll(reason.members());
            });
            checks.require(isTrue, report, self.name, () -> "it reports a fault that the network does not have");
        });
    }

    private static void detoursAreVisible(History history, Checks checks) {
        NetworkPlan network = history.plan().network();
        forAllFinalReports(history, (report, peers) -> {
            for (NodeHealth.Kind kind : List.of(NodeHealth.Kind.UDP_BLOCKED, NodeHealth.Kind.RELAYED))
                for (Instance peer : peers) {
                    if (!hasFault(network, kind, report.instance(), peer)) continue;
                    boolean isNamed = report.fact().health().reason(kind).stream()
                            .anyMatch(reason -> reason.members().contains(peer.name));
                    checks.require(isNamed, report, peer.name, () -> kind + " does not name " + peer.name);
                }
        });
    }

    private static void isolationIsVisible(History history, Checks checks) {
        for (Event<HealthWhileAlone> report : history.events(HealthWhileAlone.class))
            checks.require(
                    !report.fact().health().isCurrent(),
                    report,
                    report.instance().name,
                    () -> "it claims to be current");
    }

    private static void forAllFinalReports(History history, BiConsumer<Event<FinalHealth>, List<Instance>> action) {
        for (Event<FinalHealth> report : history.events(FinalHealth.class)) {
            if (!history.isHealthy(report.at() - Run.QUIET, report.at())) continue;
            action.accept(
                    report,
                    history.running().stream()
                            .filter(peer -> peer != report.instance())
                            .toList());
        }
    }

    /** Returns whether the path between two processes has this fault for the whole run. */
    private static boolean hasFault(NetworkPlan network, NodeHealth.Kind kind, Instance one, Instance other) {
        boolean usesUdp = network.transport() == TransportMode.AUTO;
        boolean isCut = network.degrades(Degradation.PAIR_DISCONNECTED, one, other);
        return switch (kind) {
            case RELAYED -> isCut;
            case UDP_BLOCKED -> usesUdp && (isCut || network.degrades(Degradation.UDP_DROPPED, one, other));
            case TCP_BLOCKED ->
                isCut
                        || network.degrades(Degradation.TCP_DROPPED, one, other)
                        || network.degrades(Degradation.TCP_REJECTED, one, other);
            case MTU_REDUCED -> usesUdp && network.degrades(Degradation.SMALL_MTU, one, other);
            default -> false;
        };
    }
}
