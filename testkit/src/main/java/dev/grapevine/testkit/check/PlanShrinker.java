package dev.grapevine.testkit.check;

import dev.grapevine.core.Limit;
import dev.grapevine.testkit.check.Evaluation.Finding;
import dev.grapevine.testkit.faults.FaultKind;
import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.faults.Step;
import dev.grapevine.testkit.faults.Swarm;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Removes from a plan whatever a violation does not need: steps, workloads, options, limits, members and time. It tries
 * large parts first, as delta debugging does (Zeller and Hildebrandt, IEEE TSE 2002).
 */
final class PlanShrinker {
    /** So that a failure which takes a second to repeat is shrunk in a few minutes. */
    private static final int MAX_ATTEMPTS = 200;

    private final Function<Plan, Optional<Evaluation>> runner;
    private final Finding target;
    private Evaluation smallest;
    private int attempts;

    /** @param runner returns nothing once the search is cancelled */
    PlanShrinker(Function<Plan, Optional<Evaluation>> runner, Evaluation failed, Finding target) {
        this.runner = runner;
        this.smallest = failed;
        this.target = target;
    }

    Failure shrink() {
        Plan before;
        do {
            before = plan();
            remove(plan -> plan.steps(), PlanShrinker::withSteps);
            remove(
                    plan -> plan.setup().workloads(),
                    (plan, kept) -> with(plan, setup().members(), kept, setup().options(), setup().limits()));
            remove(plan -> List.copyOf(plan.setup().limits().keySet()), PlanShrinker::withLimits);
            remove(
                    plan -> List.copyOf(plan.setup().options()),
                    (plan, kept) ->
                            with(plan, setup().members(), setup().workloads(), Set.copyOf(kept), setup().limits()));
            for (int members : new int[] {1, 2, 3, setup().members() / 2, setup().members() - 1})
                if (members >= 1 && members < setup().members())
                    attempt(with(plan(), members, setup().workloads(), setup().options(), setup().limits()));
        } while (!plan().equals(before));
        for (int i = 0; i < plan().steps().size(); i++) shorten(i);
        return smallest.toFailure(smallest.find(target).orElseThrow());
    }

    private Plan plan() {
        return smallest.plan();
    }

    private Setup setup() {
        return plan().setup();
    }

    private <T> void remove(Function<Plan, List<T>> parts, BiFunction<Plan, List<T>, Plan> rebuild) {
        for (int size = parts.apply(plan()).size(); size > 0; size /= 2)
            for (int end = parts.apply(plan()).size(); end > 0; end -= size) {
                List<T> kept = new ArrayList<>(parts.apply(plan()));
                if (end > kept.size()) continue;
                kept.subList(Math.max(0, end - size), end).clear();
                attempt(rebuild.apply(plan(), kept));
            }
    }

    private void shorten(int index) {
        while (true) {
            List<Step> steps = new ArrayList<>(plan().steps());
            Step step = steps.get(index);
            steps.set(index, new Step(step.kind(), step.after(), Math.floor(step.seconds() / 2), step.variant()));
            if (step.seconds() < 2 || !attempt(new Plan(setup(), steps))) return;
        }
    }

    /** A step that is removed leaves its delay to the next one, so that the others keep their times. */
    private static Plan withSteps(Plan plan, List<Step> kept) {
        List<Step> steps = new ArrayList<>();
        double delay = 0;
        int next = 0;
        for (Step step : plan.steps()) {
            if (next < kept.size() && kept.get(next).equals(step)) {
                next++;
                steps.add(
                        step.kind() == FaultKind.SETTLE
                                ? step
                                : new Step(step.kind(), step.after() + delay, step.seconds(), step.variant()));
                delay = 0;
            } else delay += step.after();
        }
        return new Plan(plan.setup(), steps);
    }

    private static Plan withLimits(Plan plan, List<Limit> kept) {
        Setup setup = plan.setup();
        Map<Limit, Integer> limits = new TreeMap<>(setup.limits());
        limits.keySet().retainAll(kept);
        return with(plan, setup.members(), setup.workloads(), setup.options(), limits);
    }

    private static Plan with(
            Plan plan, int members, List<String> workloads, Set<Option> options, Map<Limit, Integer> limits) {
        return new Plan(
                new Setup(plan.setup().seed(), members, workloads, Swarm.withoutConflicts(options), limits),
                plan.steps());
    }

    private boolean attempt(Plan candidate) {
        if (candidate.equals(plan()) || attempts++ >= MAX_ATTEMPTS) return false;
        Optional<Evaluation> failed = runner.apply(candidate)
                .filter(evaluation -> evaluation.find(target).isPresent());
        failed.ifPresent(evaluation -> smallest = evaluation);
        return failed.isPresent();
    }
}
