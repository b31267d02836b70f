package dev.grapevine.coordination.engine;

import dev.grapevine.coordination.engine.GroupMessage.Read;
import dev.grapevine.coordination.engine.GroupMessage.ReadDone;
import dev.grapevine.protocol.MemberTree;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Takes a {@link Read} to all members and merges their answers on the way back, so that
 * no member handles N messages. Members that the tree does not reach in time are asked directly, which shows who is silent.
 */
final class RegisterReads {
    /** The answers to one request, at its origin or at a member that forwards it. */
    final class Answers implements Runnable {
        final BitSet answered = new BitSet(); // by position
        Clocks clocks = Clocks.NONE;
        private final List<Register> written;
        private final List<String> keys;
        private final Set<String> awaited = new HashSet<>(); // never iterated
        private Runnable next = () -> {};
        private long id;

        private Answers(List<Register> written, List<String> keys) {
            this.written = written;
            this.keys = keys;
        }

        /** Asks these members for their subtrees, or with a timeout of 0, each for itself and for as long as it takes. */
        private void ask(List<String> members, int timeoutMillis, Runnable then) {
            if (members.isEmpty()) {
                then.run();
                return;
            }
            next = then;
            id = group.nextId();
            open.put(id, this);
            awaited.addAll(members);
            // A child gives up sooner than its parent, so that a silent member hides only its own subtree.
            for (String member : members) group.send(member, new Read(id, written, keys, timeoutMillis * 3 / 4));
            if (timeoutMillis > 0) group.after(timeoutMillis * 1_000_000L, this);
        }

        /** Called after the last answer, or at the timeout. */
        @Override
        public void run() {
            cancel();
            next.run();
        }

        void cancel() {
            open.remove(id);
            awaited.clear();
            group.timers.cancel(this);
        }

        List<String> missing() {
            return group.view.tree().namesExcept(answered);
        }
    }

    private final Group group;
    private final Map<Long, Answers> open = new LinkedHashMap<>();

    RegisterReads(Group group) {
        this.group = group;
    }

    /** Asks all members. Calls back once all have answered, and never if the epoch ends first or this node is no member. */
    Answers start(List<Register> written, List<String> keys, Consumer<Clocks> onDone) {
        MemberTree tree = group.view.tree();
        Answers answers = new Answers(written, keys);
        if (tree.size() > 0)
            answers.ask(
                    tree.top(),
                    tree.isFlat() ? 0 : Read.MAX_SUBTREE_MILLIS,
                    () -> answers.ask(answers.missing(), 0, () -> onDone.accept(answers.clocks)));
        return answers;
    }

    /** Passes a request on if it asks for that, and calls back with the answer. */
    void forward(Read request, Consumer<ReadDone> onDone) {
        Answers answers = new Answers(request.written(), request.keys());
        answers.answered.or(group.ownPosition());
        answers.clocks = Clocks.of(group.epochMillis);
        MemberTree.Node self = request.subtreeMillis() == 0 || open.size() >= Group.MAX_REQUESTS
                ? null
                : group.view.tree().node(group.self);
        answers.ask(
                self == null ? List.of() : self.children(),
                request.subtreeMillis(),
                () -> onDone.accept(new ReadDone(request.id(), answers.answered, answers.clocks)));
    }

    void onAnswer(String from, ReadDone answer) {
        Answers answers = open.get(answer.id());
        if (answers == null
                || !answer.members().get(group.view.tree().position(from))
                || answer.members().intersects(answers.answered)
                || !answers.awaited.remove(from)) return;
        answers.answered.or(answer.members());
        answers.clocks = answers.clocks.plus(answer.clocks());
        if (answers.awaited.isEmpty()) answers.run();
    }

    void onEpoch() {
        List.copyOf(open.values()).forEach(Answers::cancel);
    }
}
