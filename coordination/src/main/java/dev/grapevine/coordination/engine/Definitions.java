package dev.grapevine.coordination.engine;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the jobs and rate limiters that members define differently. Each member tells the owner of the name its definition now and then,
 * and is told of another one that the owner has recently heard.
 */
public final class Definitions {
    /** How often a member should {@link #compare}. */
    public static final int INTERVAL_SECONDS = 30;

    private static final long MEMORY_NANOS = 2 * INTERVAL_SECONDS * 1_000_000_000L;

    /** What a member has said of a job or a rate limiter. */
    public record Difference(boolean isJob, String name, String own, String member, String theirs) {}

    private record Heard(String member, String text, long nanos) {}

    private final Group group;
    private final DirectCalls calls;
    private final Map<String, List<Heard>> heard = new LinkedHashMap<>(); // as the owner: the last two that differ
    private final Map<String, String> own = new TreeMap<>();
    private final Map<String, Heard> others = new TreeMap<>();

    Definitions(Group group, DirectCalls calls) {
        this.group = group;
        this.calls = calls;
    }

    /** Takes this member's definitions by name, each of at most {@link JobRecord#MAX_TEXT} characters. */
    public void compare(Map<String, String> jobs, Map<String, String> limiters) {
        own.clear();
        jobs.forEach((name, text) -> own.put(Keys.JOB_LOCK + name, text));
        limiters.forEach((name, text) -> own.put(Keys.LIMITER + name, text));
        others.entrySet().removeIf(other -> !own.containsKey(other.getKey()) || isOld(other.getValue()));
        heard.values().removeIf(texts -> isOld(texts.getLast()));
        own.forEach((key, text) -> calls.owners().owner(Group.slotOf(key)).ifPresent(owner -> {
            GroupMessage.Definition definition = new GroupMessage.Definition(key, group.self, text);
            if (owner.equals(group.self)) onAnswer(answer(definition));
            else calls.send(owner, definition);
        }));
    }

    private boolean isOld(Heard text) {
        return group.nowNanos - text.nanos > MEMORY_NANOS;
    }

    /** Returns the definition of a member that disagrees, or else the same one. */
    GroupMessage.Definition answer(GroupMessage.Definition told) {
        List<Heard> texts = new ArrayList<>(heard.getOrDefault(told.key(), List.of()));
        texts.removeIf(other -> other.member.equals(told.member())
                || other.text.equals(told.text())
                || isOld(other)
                || !calls.isOwner(other.member));
        Heard latest = new Heard(told.member(), told.text(), group.nowNanos);
        if (heard.size() < Group.MAX_REQUESTS || heard.containsKey(told.key()))
            heard.put(told.key(), texts.isEmpty() ? List.of(latest) : List.of(texts.getLast(), latest));
        return texts.isEmpty()
                ? told
                : new GroupMessage.Definition(told.key(), texts.getLast().member, texts.getLast().text);
    }

    void onAnswer(GroupMessage.Definition answer) {
        if (own.getOrDefault(answer.key(), answer.text()).equals(answer.text())) others.remove(answer.key());
        else others.put(answer.key(), new Heard(answer.member(), answer.text(), group.nowNanos));
    }

    /** Returns one difference for each name. */
    public List<Difference> differences() {
        List<Difference> differences = new ArrayList<>();
        others.forEach((key, other) -> differences.add(new Difference(
                key.startsWith(Keys.JOB_LOCK), Keys.nameOf(key), own.getOrDefault(key, ""), other.member, other.text)));
        return differences;
    }
}
