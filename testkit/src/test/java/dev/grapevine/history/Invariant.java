package dev.grapevine.history;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The check for one sentence of {@code docs/reference/guarantees.md}, which cites it by name. */
record Invariant(String name, BiConsumer<History, Checks> check) {
    static final List<Invariant> ALL = Stream.of(
                    RingInvariants.ALL,
                    LifecycleInvariants.ALL,
                    StateInvariants.ALL,
                    ExpiryInvariants.ALL,
                    TopicInvariants.ALL,
                    RpcInvariants.ALL,
                    NetworkInvariants.ALL,
                    HealthInvariants.ALL)
            .flatMap(List::stream)
            .toList();

    Checks judge(History history) {
        Checks checks = new Checks();
        check.accept(history, checks);
        return checks;
    }
}
