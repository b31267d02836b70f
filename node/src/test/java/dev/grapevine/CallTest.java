package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallTest {
    @Test
    void callsOfAnySizeToOneMemberArriveInOrder() {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            List<Integer> sizes = new CopyOnWriteArrayList<>();
            b.onCall("size", call -> {
                sizes.add(call.bytes().length);
                call.answer(call.caller() + " " + call.bytes().length);
            });
            b.onCall("echo", call -> call.answer(call.bytes()));
            a.awaitMembers(2, Duration.ofSeconds(20));
            byte[] largest = new byte[16 << 20];
            assertThat(a.ask("b", "echo", largest, Duration.ofSeconds(60))
                            .join()
                            .bytes())
                    .isEqualTo(largest);
            List<CompletableFuture<Query.Answer>> answers = new ArrayList<>();
            for (int size : List.of(1, 3_000_000, 0, 70_000, 5))
                answers.add(a.ask("b", "size", new byte[size], Duration.ofSeconds(60)));
            assertThat(answers.stream().map(answer -> answer.join().text()))
                    .containsExactly("a 1", "a 3000000", "a 0", "a 70000", "a 5");
            assertThat(sizes).containsExactly(1, 3_000_000, 0, 70_000, 5);
            assertThatThrownBy(() -> a.ask("b", "none", "").join())
                    .hasCauseInstanceOf(CallException.class)
                    .hasMessageContaining("b has no such handler: none");
            assertThatThrownBy(() -> a.ask("c", "size", "").join()).hasMessageContaining("no member is called c");
        }
    }

    @Test
    void aHandlerThatWasAlwaysBriefMayCallOthers() {
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            for (Grapevine node : List.of(a, b)) {
                node.onCall("echo", call -> call.answer(call.bytes()));
                node.onCall(
                        "back",
                        call -> call.answer(node.ask(call.caller(), "echo", call.bytes())
                                .join()
                                .bytes()));
                node.awaitMembers(2, Duration.ofSeconds(20));
            }
            for (int i = 0; i < 3; i++) {
                b.onCall("new " + i, call -> {});
                a.send("b", "new " + i, "").join();
                for (int j = 0; j < 500; j++)
                    assertThat(a.ask("b", "echo", "x").join().text()).isEqualTo("x");
                assertThat(a.ask("b", "back", "y").join().text()).isEqualTo("y");
                assertThat(b.ask("a", "back", "z").join().text()).isEqualTo("z");
            }
        }
    }

    @Test
    @SuppressWarnings("NullAway")
    void badArgumentsNeverReachTheMachine() {
        try (Grapevine a = Grapevine.start("a")) {
            assertThatThrownBy(() -> a.ask(null, "echo", "")).hasMessage("the member is null");
            assertThatThrownBy(() -> a.ask("a", null, "")).hasMessage("the handler's name is null");
            assertThatThrownBy(() -> a.askOwner("r", "\ud800", "")).hasMessageStartingWith("a key is Unicode text");
            assertThatThrownBy(() ->
                            a.askOwner("r", "k", new byte[0], Duration.ZERO).join())
                    .hasMessageContaining("a call waits for more than 0");
        }
    }

    @Test
    void codeThatFollowsARepeatedCallMayBlock() throws Exception {
        try (Grapevine a = Grapevine.start("a")) {
            Ring ring = a.ring("r");
            a.onCall("r", call -> {});
            // A node owns nothing in its first second, so it asks again. Then nobody owns the key.
            CompletableFuture<Boolean> timeoutsGoOn = a.askOwner("r", "k", "").handle((answer, failed) -> {
                return new CompletableFuture<Boolean>()
                        .completeOnTimeout(true, 1, TimeUnit.MILLISECONDS)
                        .join();
            });
            ring.quorum(3);
            assertThat(timeoutsGoOn.get(20, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void aNodeSurvivesCallersThatAreInterrupted(@TempDir Path folder) throws Exception {
        try (Grapevine a = Grapevine.named("a")
                        .directory(folder.resolve("state"))
                        .record(folder.resolve("recording"))
                        .start();
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            b.onCall("echo", call -> call.answer(call.bytes()));
            a.awaitMembers(2, Duration.ofSeconds(20));
            for (int i = 0; i < 50; i++) {
                Thread.currentThread().interrupt();
                a.topic("t").publish("x");
                a.latest("m").put("k", "v" + i);
                a.ask("b", "echo", "x");
                a.members();
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(a.ask("b", "echo", "still here").join().text()).isEqualTo("still here");
            a.latest("m").put("k", "last").join().awaitSeenByEveryone().get(20, TimeUnit.SECONDS);
            a.state().stored().get(20, TimeUnit.SECONDS);
            assertThat(b.latest("m").text("k")).contains("last");
        }
    }
}
