package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The members of one library, each in a process of its own. */
public final class Cluster implements AutoCloseable {
    private record AwaitMembers(int count) implements Request.Action {
        @Override
        public void perform(Worker worker) throws InterruptedException {
            while (worker.peer().members() != count && worker.peer().members() != Peer.NO_MEMBER_LIST) Thread.sleep(20);
        }
    }

    private record Leave() implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            worker.peer().leave();
        }
    }

    /** The first of these requests starts the counting. */
    private record CountSuspicions() implements Request<Long> {
        @Override
        public Long run(Worker worker) throws Exception {
            return worker.once(CountSuspicions.class, worker.peer()::suspicions).getAsLong();
        }
    }

    private final List<ChildJvm> members = new ArrayList<>();
    private final Suite suite;
    private final Library library;
    private final List<String> jvmOptions;
    private final Duration timeout;
    private final Site site;
    private long suspicionsOfFormerMembers;

    /**
     * Starts the members one after another, and waits until all see each other.
     *
     * @param timeout of each request, so that a library that hangs cannot hold up the others
     */
    public Cluster(Suite suite, Library library, int count, List<String> jvmOptions, Duration timeout)
            throws IOException {
        this.suite = suite;
        this.library = library;
        this.jvmOptions = jvmOptions;
        this.timeout = timeout;
        site = new Site(count);
        try {
            while (size() < count) add();
            askAll(new AwaitMembers(count));
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    public int size() {
        return members.size();
    }

    /** Starts one more member, and waits until its library has started. */
    public void add() throws IOException {
        int index = size();
        members.add(suite.startJvm(library + "-" + index, List.of(library), jvmOptions));
        ask(index, new Worker.Start(library, site.member(index)));
        ask(index, new CountSuspicions());
    }

    /** Makes the last members leave, until there are {@code count}. */
    public void shrink(int count) throws IOException {
        suspicionsOfFormerMembers += sum(ask(count, size(), new CountSuspicions()));
        ask(count, size(), new Leave());
        while (size() > count) members.removeLast().close();
        askAll(new AwaitMembers(count));
    }

    /** Kills the process of the last member, as a crash would. */
    public void killLast() {
        members.removeLast().close();
    }

    public <R> R ask(int member, Request<R> request) throws IOException {
        return members.get(member).ask(request, timeout);
    }

    /** Runs a request at the same time on the members from {@code from} up to {@code to}, which is excluded. */
    public <R> List<R> ask(int from, int to, Request<R> request) throws IOException {
        for (ChildJvm member : members.subList(from, to)) member.send(request);
        List<R> results = new ArrayList<>();
        for (ChildJvm member : members.subList(from, to)) results.add(member.answer(request, timeout));
        return results;
    }

    public <R> List<R> askAll(Request<R> request) throws IOException {
        return ask(0, size(), request);
    }

    /** Returns what all members have used so far. */
    public Usage usage() throws IOException {
        return Usage.of(askAll(new Usage.OfProcess()));
    }

    long suspicions() throws IOException {
        return suspicionsOfFormerMembers + sum(askAll(new CountSuspicions()));
    }

    public static long sum(List<Long> results) {
        return results.stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public void close() throws IOException {
        members.forEach(ChildJvm::kill);
        members.forEach(ChildJvm::close);
        site.close();
    }
}
