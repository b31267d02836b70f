package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.Happened;
import dev.grapevine.agent.http.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the members of another system's cluster believe, and what happened there. The same for every system, so a program that
 * reads the JSON of one can read all.
 *
 * @param system such as {@code Serf}
 * @param asked the address that was asked first
 * @param members as the first one sees them
 * @param views whom the members doubt; those that agree share an entry, and those that do not answer have an error
 * @param remarks on what needs a look, in sentences
 * @param events the latest ones that are known, oldest first
 */
record ClusterView(
        String system,
        String asked,
        List<Seen> members,
        List<View> views,
        List<String> remarks,
        List<Happened> events) {
    private static final int MOST_NAMED = 5; // members in a sentence

    ClusterView {
        views = View.merged(views);
    }

    /**
     * A member.
     *
     * @param status {@code alive}, {@code suspect}, {@code failed}, {@code left} or {@code unknown}
     * @param tags what else the system says of it, such as its role, its version or its share of the data
     * @param rttMillis its round trip from the member that has 0 here, or else from this computer; null if unknown
     */
    record Seen(
            String name,
            String address,
            String status,
            Map<String, String> tags,
            @Nullable Double rttMillis) {
        Seen(String name, String address, String status, Map<String, String> tags) {
            this(name, address, status, tags, null);
        }
    }

    /** Who believes what of a member, in sentences. */
    List<String> opinionsOf(String member) {
        Map<String, List<String>> believers = new TreeMap<>();
        for (View view : views)
            if (view.error().isEmpty())
                believers
                        .computeIfAbsent(view.doubts().getOrDefault(member, "alive"), none -> new ArrayList<>())
                        .addAll(view.members());
        List<String> sentences = new ArrayList<>();
        believers.forEach((status, who) -> sentences.add(status + " in the view of "
                + String.join(", ", who.subList(0, Math.min(MOST_NAMED, who.size())))
                + (who.size() > MOST_NAMED ? " and " + (who.size() - MOST_NAMED) + " more" : "")));
        for (View view : views)
            if (!view.error().isEmpty() && view.members().contains(member))
                sentences.add("it does not answer this tap: " + view.error());
        return sentences;
    }
}
