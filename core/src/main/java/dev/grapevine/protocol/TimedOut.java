package dev.grapevine.protocol;

import java.util.List;

/**
 * The result of a command whose timeout has passed.
 *
 * @param reason what was still lacking
 * @param missing the names of the members that it was waiting for
 */
public record TimedOut(String reason, List<String> missing) {
    public TimedOut {
        missing = List.copyOf(missing);
    }
}
