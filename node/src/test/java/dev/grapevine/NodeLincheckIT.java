package dev.grapevine;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stresses one real node through its API: batched writes, lock-free reads and the member snapshot. */
@Tag("long")
class NodeLincheckIT {
    public static class Node {
        final Grapevine node = Clusters.local("a").start();
        final LwwMap<String> map = node.state().lwwMap("map", Codec.STRING);

        @Validate
        public void tearDown() {
            node.close();
        }
    }

    @Param(name = "value", gen = IntGen.class)
    public static class Registers extends Node {
        @Operation
        public void put(int value) {
            map.put("key", String.valueOf(value)).join();
        }

        @Operation
        public String get() {
            return map.get("key").orElse(null);
        }

        @Operation
        public void setTag(int value) {
            node.setTags(Map.of("key", String.valueOf(value))).join();
        }

        @Operation
        public String tag() {
            return node.members().getFirst().tags().asMap().get("key");
        }
    }

    public static class RegistersModel {
        private String value;
        private String tag;

        public void put(int value) {
            this.value = String.valueOf(value);
        }

        public String get() {
            return value;
        }

        public void setTag(int value) {
            tag = String.valueOf(value);
        }

        public String tag() {
            return tag;
        }
    }

    public static class Closing extends Node {
        /** Writes twice without waiting, so that the writes may share a batch. Each succeeds or is rejected. */
        @Operation
        public void write() throws Exception {
            for (var write : new CompletableFuture<?>[] {map.put("first", "value"), map.put("second", "value")}) {
                try {
                    write.get(10, TimeUnit.SECONDS);
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof RejectedException)) throw e;
                }
            }
        }

        @Operation
        public void read() {
            map.get("first");
            node.members();
        }

        @Operation(runOnce = true)
        public void close() {
            node.close();
        }
    }

    /** Nothing throws and nothing hangs. */
    public static class ClosingModel {
        public void write() {}

        public void read() {}

        public void close() {}
    }

    @Test
    void readsOfStateAndMembersAreLinearizable() {
        stress(RegistersModel.class).check(Registers.class);
    }

    @Test
    void everyWriteThatRacesWithCloseCompletes() {
        stress(ClosingModel.class).check(Closing.class);
    }

    private static StressOptions stress(Class<?> model) {
        return new StressOptions()
                .iterations(15)
                .invocationsPerIteration(100)
                .threads(3)
                .actorsBefore(0)
                .actorsPerThread(4)
                .actorsAfter(2)
                .minimizeFailedScenario(false)
                .sequentialSpecification(model);
    }
}
