package dev.grapevine.history;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** The check for one sentence of {@code docs/guarantees.md}, which cites it by name. */
record Invariant(String name, BiConsumer<History, Verdict> check) {
    static final List<Invariant> ALL = Stream.of(
                    RingInvariants.ALL,
                    LifecycleInvariants.ALL,
                    StateInvariants.ALL,
                    TopicInvariants.ALL,
                    RpcInvariants.ALL)
            .flatMap(List::stream)
            .toList();

    Verdict judge(History history) {
        Verdict verdict = new Verdict();
        check.accept(history, verdict);
        return verdict;
    }
}
