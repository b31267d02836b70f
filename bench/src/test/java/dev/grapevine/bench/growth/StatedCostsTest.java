package dev.grapevine.bench.growth;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StatedCostsTest {
    private static final String WRITES = "(add|remove|retain|put|replace|compute|merge|clear).*"; // views are read-only

    @Test
    void everyMethodOfACollectionOrAViewHasAStatedCostAndACase() throws IOException {
        List<String> methods = new ArrayList<>();
        for (Class<?> type : StatedCosts.COLLECTIONS)
            for (Method method : type.getMethods()) methods.add(type.getSimpleName() + "." + signature(method));
        Stream.of(Map.class, Set.class)
                .flatMap(type -> Arrays.stream(type.getMethods()))
                .filter(method -> !Modifier.isStatic(method.getModifiers())
                        && !method.getName().matches(WRITES))
                .forEach(method -> methods.add(method.getName()));

        List<String> measured = new ArrayList<>();
        Grapevine node = Grapevine.builder("a").bind("127.0.0.1:0").start();
        try {
            for (Class<?> type : StatedCosts.COLLECTIONS)
                for (Call call : new Subject(node, type.getSimpleName()).calls) measured.add(call.method());
        } finally {
            node.kill();
        }
        assertThat(measured).as("the calls in Subject").containsAll(methods);

        StatedCosts costs = new StatedCosts(Path.of(".."));
        for (String method : measured)
            assertThat(StatedCosts.growth(costs.of(method), 1, 10)).isIn(1.0, 10.0);
    }

    private static String signature(Method method) {
        return Arrays.stream(method.getGenericParameterTypes())
                .map(type -> type.getTypeName().replaceAll("<.*>", "").replaceAll(".*[.$]", ""))
                .collect(joining(", ", method.getName() + "(", ")"));
    }
}
