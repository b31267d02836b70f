package dev.grapevine.management;

import java.util.List;

/**
 * The outcome of a write.
 *
 * @param plan what it does
 * @param risks why it is unsafe, and so must be forced
 * @param applied false after a dry run, and if it was refused for its risks
 * @param failures what has not been confirmed although it was applied
 * @param nextSteps what still does not work after the write, and what the operator must do about it
 */
public record WriteReport(
        String node, String plan, List<String> risks, boolean applied, List<String> failures, List<String> nextSteps) {}
