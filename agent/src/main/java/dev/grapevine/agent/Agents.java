package dev.grapevine.agent;

import dev.grapevine.Grapevine;
import dev.grapevine.Response;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Asks all agents of the cluster. */
final class Agents {
    private static final int AT_ONCE = 16; // more answers would wait for each other
    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private Agents() {}

    /** Reads an answer; {@code askedNanos} is the middle of the call, when the agent answered. */
    @FunctionalInterface
    interface Reader<T> {
        @Nullable
        T read(Response answer, long askedNanos);
    }

    /**
     * Calls a handler of every live member. Leaves out those that do not answer: they embed the library and have no such
     * handler, or they have just failed.
     */
    static <T> List<T> ask(Grapevine node, String handler, byte[] question, Reader<T> reader) {
        List<String> members =
                node.members().stream().filter(Member::isLive).map(Member::name).toList();
        List<T> all = new ArrayList<>();
        for (int i = 0; i < members.size(); i += AT_ONCE) {
            List<CompletableFuture<@Nullable T>> asked = new ArrayList<>();
            for (String member : members.subList(i, Math.min(i + AT_ONCE, members.size()))) {
                long began = System.nanoTime();
                asked.add(node.rpc()
                        .request(member, handler, question, PATIENCE)
                        .<@Nullable T>thenApply(answer -> reader.read(answer, began + (System.nanoTime() - began) / 2))
                        .exceptionally(silent -> null));
            }
            for (CompletableFuture<@Nullable T> each : asked) {
                T answer = each.join();
                if (answer != null) all.add(answer);
            }
        }
        return all;
    }
}
