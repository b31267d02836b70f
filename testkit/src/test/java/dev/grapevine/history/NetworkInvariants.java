package dev.grapevine.history;

import dev.grapevine.history.Strangers.AddressReused;
import dev.grapevine.history.Strangers.Merged;
import java.util.List;

/** What must hold of the network's effects. */
final class NetworkInvariants {
    static final List<Invariant> ALL =
            List.of(new Invariant("no-accidental-merge", NetworkInvariants::noAccidentalMerge));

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
}
