package dev.grapevine.coordination.engine;

import dev.grapevine.coordination.engine.GroupMessage.Read;
import dev.grapevine.coordination.engine.GroupMessage.ReadDone;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.protocol.Convergecast;
import dev.grapevine.protocol.MemberTree;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Takes a {@link Read} to all members and merges their answers in a {@link Convergecast}, so that no member handles N
 * messages. Members that the tree does not reach in time are asked directly, which shows who is silent.
 */
final class RegisterReads {
    /** The answers to one request, at its origin or at a member that forwards it. */
    final class Answers {
        private final long id = group.nextId();
        private final Convergecast members;
        private final Runnable report;
        private Survey survey = Survey.NONE;
        private int unanswered; // each answers once, for as much of its subtree as it has reached

        private Answers(BitSet awaited, Consumer<Answers> onReport) {
            members = new Convergecast(awaited, 0); // the time runs from the request, not from the first answer
            report = () -> onReport.accept(this);
            open.put(id, this);
        }

        /** A child gives up sooner than its parent, so that a silent member hides only its own subtree. */
        private void ask(List<String> asked, List<Register> written, List<String> keys, int timeoutMillis) {
            for (String member : asked) group.send(member, new Read(id, written, keys, timeoutMillis * 3 / 4));
            unanswered += asked.size();
            if (timeoutMillis > 0) group.after(timeoutMillis * 1_000_000L, report);
            else group.timers.cancel(report);
        }

        private void add(BitSet more, Survey theirs) {
            survey = survey.plus(theirs);
            members.add(more, group.nowNanos);
            if (members.isComplete() || unanswered == 0) report.run();
        }

        void cancel() {
            open.remove(id);
            group.timers.cancel(report);
        }

        List<String> missing() {
            return group.view.tree().namesExcept(members.reported());
        }
    }

    private final Group group;
    private final Map<Long, Answers> open = new LinkedHashMap<>();

    RegisterReads(Group group) {
        this.group = group;
    }

    /**
     * Asks all members. Calls back once all have answered, and never if the epoch ends first, this node is no member, or the
     * members lack a majority of the voters.
     */
    Answers start(List<Register> written, List<String> keys, Consumer<Survey> onDone) {
        MemberTree tree = group.view.tree();
        Answers answers = new Answers(tree.all(), some -> {
            if (some.members.isComplete()) onDone.accept(some.survey);
            else {
                CoverageProbe.READ_BYPASSED_TREE.hit();
                some.ask(some.missing(), written, keys, 0);
            }
        });
        if (group.view.hasMajority())
            answers.ask(tree.top(), written, keys, tree.isFlat() ? 0 : Read.MAX_SUBTREE_MILLIS);
        return answers;
    }

    /** Passes a request on if it asks for that, and calls back once with the answer. */
    void forward(Read request, long fitness, Consumer<ReadDone> onDone) {
        MemberTree.Node self = request.subtreeMillis() == 0 || open.size() >= Group.MAX_REQUESTS
                ? null
                : group.view.tree().node(group.self);
        Answers answers = new Answers(self == null ? group.ownPosition() : self.subtree(), some -> {
            some.cancel();
            onDone.accept(
                    new ReadDone(request.id(), some.members.reported(), some.survey.clocks(), some.survey.fitness()));
        });
        if (self != null) answers.ask(self.children(), request.written(), request.keys(), request.subtreeMillis());
        answers.add(group.ownPosition(), new Survey(Clocks.of(group.epochMillis), fitness));
    }

    /** An answer that comes late may overlap a direct one, and must not count a clock twice. */
    void onAnswer(String from, ReadDone answer) {
        Answers answers = open.get(answer.id());
        if (answers == null
                || !answer.members().get(group.view.tree().position(from))
                || answer.members().intersects(answers.members.reported())) return;
        answers.unanswered--;
        answers.add(answer.members(), new Survey(answer.clocks(), answer.fitness()));
    }

    void onEpoch() {
        List.copyOf(open.values()).forEach(Answers::cancel);
    }
}
