package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TracedFutureTest {
    static Stream<Method> stages() {
        return Stream.of(CompletionStage.class.getMethods()).filter(method -> method.getParameterCount() > 0);
    }

    @ParameterizedTest
    @MethodSource("stages")
    void everyKindOfStageOfADependentFutureRunsInTheContext(Method stage) throws Exception {
        List<String> events = new CopyOnWriteArrayList<>();
        CompletableFuture<Object> source = new TracedFuture<>(() -> () -> {
            events.add("open");
            return () -> events.add("close");
        });
        List<Object> arguments = new ArrayList<>();
        for (Class<?> type : stage.getParameterTypes()) {
            if (type == CompletionStage.class) arguments.add(source);
            else if (type == Executor.class) arguments.add((Executor) Thread::startVirtualThread);
            else
                arguments.add(Proxy.newProxyInstance(null, new Class<?>[] {type}, (proxy, method, values) -> {
                    events.add("run");
                    return CompletableFuture.completedFuture(true);
                }));
        }
        var result = (CompletableFuture<?>) stage.invoke(source.copy(), arguments.toArray());

        if (stage.getName().startsWith("exceptionally")) source.completeExceptionally(new IllegalStateException());
        else source.complete(true);
        result.join();

        assertThat(events).containsExactly("open", "run", "close");
    }
}
