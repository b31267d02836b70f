package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** The members of one library, all in this process. They share compiled code, and talk through sockets. */
public final class LocalCluster {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final List<Peer> live = new ArrayList<>();
    private final Site site;

    /** Starts the members one after another, and waits until all see each other. */
    public LocalCluster(Library library, int count) throws Exception {
        site = new Site(count);
        for (int i = 0; i < count; i++) live.add(library.start(site.member(i)));
        awaitAgreement();
    }

    public List<Peer> members() {
        return List.copyOf(live);
    }

    /** Kills a member, and waits until all others have noticed. Returns false if the library cannot kill one. */
    public boolean kill(int index) throws Exception {
        if (!live.get(index).kill()) return false;
        live.remove(index);
        awaitAgreement();
        return true;
    }

    private void awaitAgreement() throws InterruptedException, TimeoutException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        for (; !live.stream().allMatch(member -> member.members() == live.size()); Thread.sleep(1))
            if (System.nanoTime() > end)
                throw new TimeoutException(
                        "the members do not all see " + live.size() + " after " + TIMEOUT.toSeconds() + " s");
    }

    /** Kills all members, since a leave takes longer. */
    public void stop() throws Exception {
        for (Peer member : live.reversed()) member.kill();
        site.close();
    }
}
