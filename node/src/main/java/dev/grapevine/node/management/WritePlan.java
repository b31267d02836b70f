package dev.grapevine.node.management;

import java.util.List;
import java.util.function.Function;

/**
 * An operator's write that has been checked, but not carried out.
 *
 * @param risks why it must be forced
 * @param nextSteps what the operator must still do afterwards
 * @param action carries it out, and returns what has not been confirmed
 */
record WritePlan(
        String description,
        List<String> risks,
        List<String> nextSteps,
        Function<PeerRequest.Audit, List<String>> action) {
    WritePlan(String description, List<String> risks, Function<PeerRequest.Audit, List<String>> action) {
        this(description, risks, List.of(), action);
    }
}
