package dev.grapevine.bench.growth;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.NodeState;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import dev.grapevine.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A collection of one type, and a {@link Call} for each of its methods and of those of its views. */
final class Subject {
    /** Calls use the same few entries at each size, so that the processor's caches matter little. */
    static final int USED_ENTRIES = 200;

    private record Item(String text) {}

    private static final Codec<Item> CODEC = Codec.<Item>of(
                    item -> item.text().getBytes(UTF_8), bytes -> new Item(new String(bytes, UTF_8)))
            .immutable();
    private static final Item ITEM = new Item("value");
    private static final Item ABSENT = new Item("absent");
    private static final Duration TIME_TO_LIVE = Duration.ofDays(1);
    private static final String PREFIX = "199/"; // of one key
    private static final List<String> USED_KEYS =
            IntStream.range(0, USED_ENTRIES).mapToObj(i -> i + "/").toList();

    final List<Call> calls = new ArrayList<>();

    /** Writes the entry with a number. */
    final IntFunction<CompletableFuture<?>> write;

    private final String type;

    /** @param type the name of one of {@link StatedCosts#COLLECTIONS} */
    Subject(Grapevine node, String type) {
        this.type = type;
        this.write = switch (type) {
            case "LwwMap" -> addCalls(node.state().lwwMap("growth", CODEC));
            case "MultiValueMap" -> addCalls(node.state().multiValueMap("growth", CODEC));
            case "ORSet" -> addCalls(node.state().set("growth", CODEC));
            case "NodeState" -> addCalls(node.state().nodeState(CODEC), node.name());
            case "PNCounter" -> addCalls(i -> node.state().counter(key(i)));
            default -> throw new IllegalArgumentException(type);
        };
    }

    private static String key(int number) {
        return number < USED_ENTRIES ? USED_KEYS.get(number) : number + "/";
    }

    private static Item element(int number) {
        return new Item(key(number));
    }

    private IntFunction<CompletableFuture<?>> addCalls(LwwMap<Item> map) {
        add("get(String)", i -> map.get(key(i)));
        add("keys()", i -> map.keys());
        add("keys(String)", i -> map.keys(PREFIX));
        add("asMap()", i -> map.asMap());
        addViewCalls(map::asMap);
        addListener("onChange(Consumer)", () -> map.onChange(change -> {}));
        addListener("onChange(String, Consumer)", () -> map.onChange(PREFIX, change -> {}));
        addListener("onKeyChange(String, Consumer)", () -> map.onKeyChange(PREFIX, change -> {}));
        add("put(String, V)", i -> map.put(key(i), ITEM));
        add("put(String, V, Duration)", i -> map.put(key(i), ITEM, TIME_TO_LIVE));
        add("putAll(Map)", i -> map.putAll(Map.of(key(i), ITEM)));
        add("remove(String)", i -> map.remove(key(i)));
        return i -> map.put(key(i), ITEM);
    }

    private IntFunction<CompletableFuture<?>> addCalls(MultiValueMap<Item> map) {
        add("get(String)", i -> map.get(key(i)));
        add("keys()", i -> map.keys());
        add("keys(String)", i -> map.keys(PREFIX));
        add("asMap()", i -> map.asMap());
        addViewCalls(map::asMap);
        addListener("onChange(Consumer)", () -> map.onChange(change -> {}));
        addListener("onChange(String, Consumer)", () -> map.onChange(PREFIX, change -> {}));
        addListener("onKeyChange(String, Consumer)", () -> map.onKeyChange(PREFIX, change -> {}));
        add("put(String, V)", i -> map.put(key(i), ITEM));
        add("put(String, V, Read)", i -> map.put(key(i), ITEM, map.get(key(i))));
        add("put(String, V, Duration)", i -> map.put(key(i), ITEM, TIME_TO_LIVE));
        add("put(String, V, Read, Duration)", i -> map.put(key(i), ITEM, map.get(key(i)), TIME_TO_LIVE));
        add("putAll(Map)", i -> map.putAll(Map.of(key(i), ITEM)));
        add("remove(String)", i -> map.remove(key(i)));
        add("remove(String, Read)", i -> map.remove(key(i), map.get(key(i))));
        return i -> map.put(key(i), ITEM);
    }

    private IntFunction<CompletableFuture<?>> addCalls(ORSet<Item> set) {
        add("contains(E)", i -> set.contains(element(i)));
        add("elements()", i -> set.elements());
        add("asSet()", i -> set.asSet());
        addSetCalls("asSet()", set::asSet, Subject::element);
        addListener("onChange(Consumer)", () -> set.onChange(change -> {}));
        add("add(E)", i -> set.add(element(i)));
        add("add(E, Duration)", i -> set.add(element(i), TIME_TO_LIVE));
        add("addAll(Collection)", i -> set.addAll(List.of(element(i))));
        add("remove(E)", i -> set.remove(element(i)));
        add("expireAfter(Duration)", i -> set.expireAfter(TIME_TO_LIVE));
        add("clear()", i -> set.clear());
        return i -> set.add(element(i));
    }

    private IntFunction<CompletableFuture<?>> addCalls(NodeState<Item> state, String owner) {
        add("get(String, String)", i -> state.get(owner, key(i)));
        add("keys(String)", i -> state.keys(owner));
        add("keys(String, String)", i -> state.keys(owner, PREFIX));
        add("asMap(String)", i -> state.asMap(owner));
        addViewCalls(() -> state.asMap(owner));
        addListener("onChange(Consumer)", () -> state.onChange(change -> {}));
        addListener("onChange(String, Consumer)", () -> state.onChange(PREFIX, change -> {}));
        addListener("onKeyChange(String, Consumer)", () -> state.onKeyChange(PREFIX, change -> {}));
        addListener("onKeyChange(String, String, Consumer)", () -> state.onKeyChange(owner, PREFIX, change -> {}));
        add("put(String, V)", i -> state.put(key(i), ITEM));
        add("put(String, V, Duration)", i -> state.put(key(i), ITEM, TIME_TO_LIVE));
        add("putAll(Map)", i -> state.putAll(Map.of(key(i), ITEM)));
        add("remove(String)", i -> state.remove(key(i)));
        return i -> state.put(key(i), ITEM);
    }

    /** A counter has no size, so the number of counters grows. */
    private IntFunction<CompletableFuture<?>> addCalls(IntFunction<PNCounter> counters) {
        add("value()", i -> counters.apply(i).value());
        addListener("onChange(LongConsumer)", () -> counters.apply(0).onChange(value -> {}));
        add("add(long)", i -> counters.apply(i).add(1));
        add("add(long, Duration)", i -> counters.apply(i).add(1, TIME_TO_LIVE));
        add("delete()", i -> counters.apply(i).delete());
        return i -> counters.apply(i).add(1);
    }

    private <V> void addViewCalls(Supplier<Map<String, V>> views) {
        Map<String, V> map = views.get();
        String view = "asMap()";
        add(view, "size", i -> map.size());
        add(view, "isEmpty", i -> map.isEmpty());
        add(view, "containsKey", i -> map.containsKey(key(i)));
        add(view, "get", i -> Objects.requireNonNull(map.get(key(i))));
        add(
                view,
                "getOrDefault",
                i -> Collections.<String, Object>unmodifiableMap(map).getOrDefault(key(i), ABSENT));
        add(view, "keySet", i -> map.keySet());
        add(view, "values", i -> map.values());
        add(view, "entrySet", i -> map.entrySet());
        add(view, "containsValue", i -> map.containsValue(ABSENT));
        add(view, "forEach", i -> {
            int[] count = {0};
            map.forEach((key, value) -> count[0]++);
            return count;
        });
        add(view, "equals", i -> map.equals(views.get()));
        add(view, "hashCode", i -> map.hashCode());
        add(view, "toString", i -> map.toString());
        addSetCalls("keys()", () -> views.get().keySet(), Subject::key);
        addSetCalls("asMap().entrySet()", () -> views.get().entrySet(), i -> Map.entry(key(i), ITEM));
        addCollectionCalls("asMap().values()", map.values());
    }

    private void addSetCalls(String view, Supplier<Set<?>> views, IntFunction<Object> elements) {
        Set<?> set = views.get();
        add(view, "contains", i -> set.contains(elements.apply(i)));
        add(view, "containsAll", i -> set.containsAll(List.of(elements.apply(i))));
        add(view, "equals", i -> set.equals(views.get()));
        add(view, "hashCode", i -> set.hashCode());
        addCollectionCalls(view, set);
    }

    private void addCollectionCalls(String view, Collection<?> all) {
        add(view, "size", i -> all.size());
        add(view, "isEmpty", i -> all.isEmpty());
        add(view, "iterator", i -> all.iterator().next());
        add(view, "spliterator", i -> all.spliterator().tryAdvance(element -> {}));
        add(view, "stream", i -> all.stream().findFirst());
        add(view, "parallelStream", i -> all.parallelStream().isParallel());
        add(view, "forEach", i -> {
            int[] count = {0};
            all.forEach(element -> count[0]++);
            return count;
        });
        add(view, "toArray", i -> all.toArray());
        add(view, "toString", i -> String.valueOf((Object) all));
    }

    private void addListener(String method, Supplier<Subscription> subscribe) {
        add(method, i -> {
            subscribe.get().close();
            return true;
        });
    }

    private void add(String method, IntFunction<Object> action) {
        calls.add(new Call(type + "." + method, type + "." + method, action));
    }

    private void add(String view, String method, IntFunction<Object> action) {
        calls.add(new Call(type + "." + view + "." + method, method, action));
    }
}
