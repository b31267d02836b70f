package dev.grapevine.bench.growth;

import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The costs that the Javadoc of the collections states, read from their sources. */
final class StatedCosts {
    static final List<Class<?>> COLLECTIONS =
            List.of(LwwMap.class, MultiValueMap.class, ORSet.class, NodeState.class, PNCounter.class);

    private static final Pattern METHOD =
            Pattern.compile("Cost: (O\\([^)]*\\))(?:(?!\\*/).)*\\*/[^(]* (\\w+)\\(([^)]*)\\)", Pattern.DOTALL);
    private static final Pattern VIEW_METHODS = Pattern.compile("<li>(O\\([^)]*\\)):([^<]*)");
    private static final Pattern CODE = Pattern.compile("\\{@code[\\s*]+(\\w+)}");

    private final Map<String, String> costs = new HashMap<>();

    /** @param root of the repository */
    StatedCosts(Path root) throws IOException {
        Path api = root.resolve("node/src/main/java/dev/grapevine");
        for (Class<?> type : COLLECTIONS) {
            String name = type.getSimpleName();
            for (Matcher method = METHOD.matcher(Files.readString(api.resolve(name + ".java"))); method.find(); ) {
                String types =
                        method.group(3).replaceAll("<.*>| \\w+(?=,|$)", "").strip();
                costs.put(name + "." + method.group(2) + "(" + types + ")", method.group(1));
            }
        }
        for (Matcher item = VIEW_METHODS.matcher(Files.readString(api.resolve("ReplicatedState.java"))); item.find(); )
            for (Matcher name = CODE.matcher(item.group(2)); name.find(); ) costs.put(name.group(1), item.group(1));
    }

    /**
     * Returns a cost such as {@code O(n)}.
     *
     * @param method as in {@link Call#method}
     * @throws IllegalArgumentException if the Javadoc states none
     */
    String of(String method) {
        String cost = costs.get(method);
        if (cost == null) throw new IllegalArgumentException("the Javadoc states no cost for " + method);
        return cost;
    }

    /** Returns by which factor a cost grows between two sizes. Only n grows; the calls keep all else the same. */
    static double growth(String cost, int from, int to) {
        if (cost.equals("O(n)") || cost.equals("O(n + m log m)")) return (double) to / from;
        if (cost.matches("O\\([1msw]\\)")) return 1;
        throw new IllegalArgumentException("unknown cost " + cost);
    }
}
