package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.MultiValueMap;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Workload;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Overwrites three keys of an LWW map and two of a multi-value map, with unique values. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class RegisterWorkload implements Workload {
    static final String REGISTERS = "registers";
    static final String CARTS = "carts";
    private static final List<String> REGISTER_KEYS = List.of("r0", "r1", "r2");
    private static final List<String> CART_KEYS = List.of("cart0", "cart1");

    /** Overwrites a register, whose value was {@code previous} just before. */
    record Put(String register, String value, int bytes, String previous) {}

    record Read(String register, String value) {}

    /** The listener, which may be slow, was told of a value. */
    record Told(String register, String value) {}

    /** Replaces the siblings that it has read. */
    record Merge(String cart, String value, List<String> siblings) {}

    @Override
    public void start(Instance instance) {
        registers(instance).onChange(change -> {
            blockIfSlow(instance);
            instance.record(new Told(change.key(), Values.label(change.value())));
        });
    }

    static void blockIfSlow(Instance instance) {
        double seconds = instance.remaining(Cause.SLOW_LISTENERS);
        if (seconds > 0) instance.sleep(seconds + 1e-6);
    }

    @Override
    public void step(Instance instance) {
        switch (instance.random().nextInt(4)) {
            case 0 -> put(instance, Values.padding(instance, 10));
            case 1 -> merge(instance);
            default -> read(instance).forEach((register, value) -> instance.record(new Read(register, value)));
        }
    }

    @Override
    public void beforeEnd(Instance instance) {
        if (instance.random().nextBoolean()) put(instance, Values.padding(instance, 3));
        else merge(instance);
    }

    @Override
    public void finish(Instance instance) {
        instance.record(new Contents(REGISTERS, read(instance)));
        instance.record(Contents.ofKeys(
                CARTS,
                CART_KEYS.stream()
                        .flatMap(cart -> carts(instance).get(cart).values().stream())
                        .toList()));
    }

    private static void put(Instance instance, int bytes) {
        String register = instance.pick(REGISTER_KEYS);
        String value = instance.unique("v");
        instance.call(
                new Put(register, value, bytes, read(instance, register)),
                () -> registers(instance).put(register, Values.of(value, bytes)));
    }

    private static void merge(Instance instance) {
        String cart = instance.pick(CART_KEYS);
        MultiValueMap.Read<String> read = carts(instance).get(cart);
        String value = instance.unique("v");
        instance.call(
                new Merge(cart, value, read.values()), () -> carts(instance).put(cart, value, read));
    }

    private static Map<String, String> read(Instance instance) {
        Map<String, String> values = new TreeMap<>();
        for (String register : REGISTER_KEYS) values.put(register, read(instance, register));
        return values;
    }

    private static String read(Instance instance, String register) {
        return Values.label(registers(instance).get(register).orElse(null));
    }

    private static LwwMap<byte[]> registers(Instance instance) {
        return instance.node().state().lwwMap(REGISTERS, Codec.BYTES);
    }

    private static MultiValueMap<String> carts(Instance instance) {
        return instance.node().state().multiValueMap(CARTS, Codec.STRING);
    }
}
