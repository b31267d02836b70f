package dev.grapevine.testkit.guarantees;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import dev.grapevine.testkit.history.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** Creates, renews and removes the keys of an LWW map, while others expire around them. */
@SuppressWarnings("FutureReturnValueIgnored") // the history has each outcome
final class SessionWorkload implements Workload {
    static final String SESSIONS = "sessions";
    private static final String PREFIX = "s";

    /** So many that each side of a partition touches a session about once. */
    private static final int SESSIONS_AT_ONCE = 24;

    record Login(String session, String value) {}

    /** Removes a session that had this value just before. */
    record Logout(String session, String value) {}

    /** The listener was told of a session's value, or of its removal. */
    record Told(String session, String value) {}

    private final Set<String> ending = new HashSet<>();

    @Override
    public void start(Instance instance) {
        map(instance)
                .onChange(
                        PREFIX,
                        change -> instance.record(
                                new Told(change.key(), Objects.toString(change.value(), Values.ABSENT))));
    }

    @Override
    public void step(Instance instance) {
        List<String> sessions = new ArrayList<>(map(instance).keys(PREFIX));
        sessions.removeAll(ending);
        if (sessions.size() < SESSIONS_AT_ONCE) login(instance, instance.unique(PREFIX));
        else
            switch (instance.random().nextInt(8)) {
                case 0, 1 -> login(instance, instance.pick(sessions));
                case 2 -> logout(instance, instance.pick(sessions));
                case 3 ->
                    map(instance)
                            .put(
                                    instance.unique("brief"),
                                    "",
                                    Duration.ofMillis(instance.random().nextLong(1, 3_000)));
                case 4, 5 -> renewAndLogOut(instance, instance.pick(sessions));
                default -> {}
            }
    }

    @Override
    public void beforeEnd(Instance instance) {
        for (int i = 0; i < 8; i++) step(instance);
    }

    @Override
    public void finish(Instance instance) {
        Map<String, String> sessions = new TreeMap<>();
        for (String key : map(instance).keys(PREFIX))
            sessions.put(key, map(instance).get(key).orElse(Values.ABSENT));
        instance.record(new Contents(SESSIONS, sessions));
    }

    /** One process renews a session, and some seconds later another ends it. Nobody else touches it any more. */
    private void renewAndLogOut(Instance instance, String session) {
        if (instance.history().setup().has(Option.REAL_PROCESSES)) return;
        ending.add(session);
        login(instance, session);
        Instance other = instance.pick(instance.history().running());
        other.after(instance.random().nextDouble(6), () -> logout(other, session));
        login(instance, instance.unique(PREFIX));
    }

    private static void login(Instance instance, String session) {
        String value = instance.unique("v");
        instance.call(new Login(session, value), () -> map(instance).put(session, value));
    }

    private static void logout(Instance instance, String session) {
        instance.call(
                new Logout(session, map(instance).get(session).orElse(Values.ABSENT)),
                () -> map(instance).remove(session));
    }

    private static LwwMap<String> map(Instance instance) {
        return instance.node().state().lwwMap(SESSIONS, Codec.STRING);
    }
}
