package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.topic.TopicMessage.Gone;
import dev.grapevine.topic.TopicMessage.Top;
import dev.grapevine.topic.TopicTurn.Id;
import dev.grapevine.topic.TopicTurn.Timer;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds missing messages and requests them, first from peers that announced them, at last from any member that has
 * more.
 */
final class Repairs {
    private static final int MAX_MISSING = 20_000;
    private static final int MAX_ANNOUNCERS = 8;
    private static final int MAX_TRIES = 10;
    private static final int MISSES_TO_GRAFT = 2;
    private static final int MAX_GAP = 512;
    private static final int MAX_SOURCES = 1_024;
    private static final int CATCH_UP = 64; // messages per request
    private static final int FEEDS_PER_HASH = 16;

    /** A node's knowledge of a missing message. */
    static final class Missing {
        final List<Address> announcers = new ArrayList<>(2); // peers that have it
        final long sinceNanos;
        long patientNanos; // no request before then, if the parent still pushes
        int tries;
        long requestedNanos = Long.MIN_VALUE;
        boolean graft; // whether the last request also asked to join the tree

        @Nullable
        Address requested;

        Missing(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    /** A request for messages up to {@code last}, to a peer that has them up to {@code top}. */
    private record Catching(Address peer, long atNanos, long last, long top) {}

    /** Members that no longer have the messages of a gap, and the range that they all confirm. */
    private record Verdict(long low, long last, List<Address> witnesses) {}

    private final TopicTurn turn;
    private final Store store;
    private final Absences absences;
    private final LinkedHashMap<Id, Missing> missing = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Long> grafting = new LinkedHashMap<>(); // when a link began to join a tree
    private final LinkedHashMap<Long, Verdict> verdicts = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Catching> requested = new LinkedHashMap<>(); // the last request for each source
    private long comparedNanos = Long.MIN_VALUE / 2;
    private int fruitless; // comparisons that brought nothing, in a row
    private long heardWhenCompared = -1;
    private long digestNanos = Long.MIN_VALUE / 2; // when the digest was computed
    long digestUntilNanos = Long.MAX_VALUE; // when it may change, even if nothing happens until then
    int digest;

    Repairs(TopicTurn turn, Store store, Absences absences) {
        this.turn = turn;
        this.store = store;
        this.absences = absences;
    }

    // ---- single messages

    /** {@code from} has a message that this node lacks. Returns null if too many are missing. */
    @Nullable
    Missing missing(Id id, Address from, long delayNanos) {
        Missing entry = missing.get(id);
        if (entry == null) {
            if (missing.size() >= MAX_MISSING) return null;
            entry = new Missing(turn.nowNanos);
            missing.put(id, entry);
            turn.timers.set(id, turn.nowNanos + turn.stretched(delayNanos));
        }
        if (entry.announcers.size() < MAX_ANNOUNCERS && !entry.announcers.contains(from)) entry.announcers.add(from);
        return entry;
    }

    /** Requests a message from {@code from} and joins the tree there, unless another request is open. */
    boolean requestAtOnce(Id id, Address from) {
        Missing known = missing.get(id);
        if (known != null && known.requested != null) return false;
        Long first = grafting.get(id.source());
        // The link that is about to join will bring this message too.
        if (first != null && turn.nowNanos - first < turn.stretched(turn.settings.retryNanos())) return false;
        Missing entry = missing(id, from, turn.settings.retryNanos());
        if (entry == null) return false;
        if (grafting.size() > MAX_SOURCES) grafting.pollFirstEntry();
        grafting.put(id.source(), turn.nowNanos);
        Feed feed = turn.feeds.get(id.source());
        // Later messages may be on their way to others before the new parent learns of this link.
        boolean newest = feed == null || id.sequence() >= feed.highest;
        request(id, newest ? id.sequence() + CATCH_UP - 1 : id.sequence(), entry, from, true);
        return true;
    }

    /**
     * Only {@code from} is going to bring this message. Requests it, unless a request was sent just now.
     *
     * @param graft whether this node should receive the next messages by push
     */
    void requestAgain(Id id, Address from, boolean graft) {
        Missing entry = missing(id, from, turn.settings.retryNanos());
        if (entry == null) return;
        // The answer may be on its way. If not, the timer sends the next request.
        boolean justAsked = entry.requested != null
                && turn.nowNanos - entry.requestedNanos < turn.stretched(turn.settings.requestNanos() / 2);
        if (!justAsked) request(id, id.sequence(), entry, from, graft && turn.neighbors.contains(from));
    }

    private void request(Id id, long last, Missing entry, Address of, boolean graft) {
        entry.requested = of;
        entry.requestedNanos = turn.nowNanos;
        entry.graft = graft;
        entry.tries++;
        Feed feed = turn.feeds.get(id.source());
        Feed.Link link = feed == null ? null : feed.linkOrNull(of);
        if (graft && link != null) link.prunedNanos = Long.MIN_VALUE; // it may push again
        turn.send(of, new TopicMessage.Want(id.source(), id.sequence(), last, graft));
        long wait = turn.stretched(turn.settings.requestNanos()) << Math.clamp(entry.tries - 5, 0, 4);
        turn.timers.set(id, turn.nowNanos + wait);
    }

    void missingDue(Id id) {
        Missing entry = missing.get(id);
        if (entry == null) return;
        Feed feed = turn.feeds.get(id.source());
        if (entry.announcers.isEmpty()
                || entry.tries >= MAX_TRIES
                || feed != null && (feed.own || feed.hasSeen(id.sequence()))) {
            missing.remove(id); // later announcements and comparisons can find it again
            return;
        }
        if (feed != null
                && entry.tries == 0
                && feed.pushedNanos > entry.sinceNanos
                && turn.nowNanos < entry.patientNanos) {
            turn.timers.set(id, entry.patientNanos);
            return;
        }
        Address next = nearest(entry, feed == null ? null : feed.parent);
        entry.announcers.remove(next);
        entry.announcers.add(next); // to the end of the queue
        // A few losses probably happened further up the tree. Joining the tree elsewhere would leave two links that
        // push.
        boolean graft = true;
        if (feed != null && feed.parent != null && turn.neighbors.contains(feed.parent)) {
            boolean other = !next.equals(feed.parent);
            graft = other && feed.misses >= MISSES_TO_GRAFT;
            if (other) feed.misses++;
        }
        request(id, id.sequence(), entry, next, graft && turn.neighbors.contains(next));
    }

    // First the parent, then the nearest announcer. After a failed request, all take turns.
    private Address nearest(Missing entry, @Nullable Address parent) {
        Address nearest = entry.announcers.getFirst();
        if (entry.tries > 0) return nearest;
        if (parent != null && entry.announcers.contains(parent)) return parent;
        for (Address one : entry.announcers) if (turn.distanceNanos(one) < turn.distanceNanos(nearest)) nearest = one;
        return nearest;
    }

    /**
     * A flow has broken off before these announced messages, so a member above this node has probably died. Unless the
     * parent goes on, this node requests them early; the higher it is in the branch, the earlier.
     */
    void brokenOff(Feed feed, long first, long last) {
        long waitNanos =
                turn.settings.retryNanos() + Math.min(feed.hops, 32) * turn.settings.ackNanos() + 2 * feed.lagNanos;
        long due = turn.nowNanos + turn.stretched(waitNanos);
        for (long sequence = first; sequence <= last; sequence++) {
            Id id = new Id(feed.key, sequence);
            Missing entry = missing.get(id);
            if (entry == null || entry.tries > 0 || entry.patientNanos != 0) continue;
            entry.patientNanos = turn.timers.deadlineNanos(id);
            turn.setNoLater(id, due);
        }
    }

    /** A pushed message arrived without the ones before it. They are lost or a moment late. */
    void gap(Feed feed, long first, long last, Address from) {
        long start = Math.max(Math.max(first, feed.low + 1), last - MAX_GAP);
        long due = turn.nowNanos + turn.stretched(turn.settings.ackNanos() / 2);
        for (long sequence = start; sequence <= last; sequence++) {
            if (feed.above.contains(sequence)) continue;
            Id id = new Id(feed.key, sequence);
            Missing entry = missing(id, from, turn.settings.ackNanos() / 2);
            // The message was announced, and now it is clear that the tree lost it. For reliable messages the parent
            // notices too and repeats them.
            if (entry != null && entry.tries == 0 && !feed.isReliable() && turn.timers.deadlineNanos(id) > due) {
                entry.announcers.remove(from);
                entry.announcers.addFirst(from);
                turn.timers.set(id, due);
            }
        }
    }

    /**
     * {@code from} answered a request. Requests the next messages if these are nearly here and the peer has more.
     * Measures the time if only one request can match.
     */
    void answered(Feed feed, long sequence, Address from) {
        long source = feed.key;
        Catching all = requested.get(source);
        if (all != null && all.top() > all.last() && sequence > all.last() - CATCH_UP / 4 && from.equals(all.peer()))
            catchUp(from, new Top(source, all.top()), feed, all.last());
        Missing entry = missing.get(new Id(source, sequence));
        if (entry != null && entry.tries == 1 && from.equals(entry.requested))
            turn.measured(turn.nowNanos - entry.requestedNanos + turn.settings.ackNanos());
    }

    /** A message arrived. Returns null if it was not missing. */
    @Nullable
    Missing found(long source, long sequence) {
        Missing entry = missing.isEmpty() ? null : missing.remove(new Id(source, sequence));
        if (entry == null) return null;
        turn.timers.cancel(new Id(source, sequence));
        if (entry.graft) grafting.remove(source);
        return entry;
    }

    void gone(Address peer) {
        missing.forEach((id, entry) -> {
            entry.announcers.remove(peer);
            if (!peer.equals(entry.requested)) return;
            entry.requested = null;
            turn.timers.set(id, turn.nowNanos);
        });
    }

    // ---- comparisons

    private boolean isCompared(Feed feed, long sinceNanos) {
        return feed.isReliable() && feed.newestNanos > sinceNanos && turn.nowNanos < comparedUntilNanos(feed);
    }

    private long comparedUntilNanos(Feed feed) {
        return feed.newestNanos - feed.sleptNanos + feed.source.windowNanos() + turn.settings.compareNanos();
    }

    /** Whether messages arrived recently, so that nodes should compare without another reason. */
    boolean isActive() {
        for (Feed feed : turn.feeds.sequencedValues().reversed()) {
            if (turn.nowNanos - feed.touchedNanos >= 16 * turn.settings.settleNanos()) return false;
            if (feed.isReliable() && !feed.kept.isEmpty()) return true;
        }
        return false;
    }

    /**
     * Only quiet sources count: with steady traffic no two nodes ever have the same messages. This takes a walk over all
     * sources, so it is left out if nothing has changed.
     */
    void refreshDigest() {
        if (turn.nowNanos < digestUntilNanos || turn.nowNanos - digestNanos < turn.settings.settleNanos() / 8) return;
        digestNanos = turn.nowNanos;
        digestUntilNanos = Long.MAX_VALUE;
        long all = 0;
        for (Feed feed : turn.feeds.values()) {
            if (!isCompared(feed, turn.forgottenNanos)) continue;
            long quietNanos = feed.touchedNanos + 4 * turn.settings.settleNanos();
            boolean isQuiet = turn.nowNanos >= quietNanos;
            if (isQuiet) all ^= Hash.mix(feed.key ^ Hash.mix(feed.low));
            digestUntilNanos = Math.min(digestUntilNanos, isQuiet ? comparedUntilNanos(feed) : quietNanos);
        }
        digest = Long.hashCode(all);
    }

    private long top(Feed feed) {
        return feed.topBefore(turn.nowNanos - turn.settings.settleNanos());
    }

    /** Starts a comparison with {@code peer}. */
    void compare(Address peer) {
        // Useless comparisons become rarer: what a node has forgotten makes no difference that it could mend.
        long heard = turn.delivered + turn.lost;
        boolean anyNews = heard != heardWhenCompared || absences.returnedNanos >= comparedNanos;
        if (anyNews) fruitless = 0;
        if (turn.nowNanos - comparedNanos < turn.settings.settleNanos() << fruitless) return;
        if (!anyNews) fruitless = Math.min(fruitless + 1, 6);
        heardWhenCompared = heard;
        comparedNanos = turn.nowNanos;
        int count = 1;
        while (count < TopicMessage.MAX_HASHES && count * FEEDS_PER_HASH < turn.feeds.size()) count *= 2;
        long sinceNanos = turn.forgottenNanos;
        turn.send(peer, new TopicMessage.Compare(turn.ageMillis(sinceNanos), hashes(count, sinceNanos)));
    }

    private List<Integer> hashes(int count, long sinceNanos) {
        int[] hashes = new int[count];
        for (Feed feed : turn.feeds.values())
            if (isCompared(feed, sinceNanos))
                hashes[(int) feed.key & count - 1] ^= (int) Hash.mix(feed.key ^ Hash.mix(top(feed)));
        return Arrays.stream(hashes).boxed().toList();
    }

    void onCompare(Address from, int ageMillis, List<Integer> theirs) {
        long sinceNanos = turn.forgottenNanos;
        if (ageMillis < Integer.MAX_VALUE) {
            sinceNanos = Math.max(sinceNanos, turn.nowNanos - ageMillis * 1_000_000L);
            absences.forgottenBefore(sinceNanos);
        }
        List<Integer> ours = hashes(theirs.size(), sinceNanos);
        List<Feed> differing = new ArrayList<>();
        for (Feed feed : turn.feeds.values()) {
            int hash = (int) feed.key & theirs.size() - 1;
            if (isCompared(feed, sinceNanos) && !ours.get(hash).equals(theirs.get(hash))) differing.add(feed);
        }
        sendTops(from, differing);
    }

    /**
     * Sources leave the comparisons early if the machine seems to have slept. If its clock was only set, a member that was
     * away meanwhile would never learn of them, unless another one has them too. So this node names them to that member,
     * ever more rarely, for as long as its own clock would compare them. The others have had them and may have forgotten.
     */
    void remind(Timer.Remind due) {
        List<Feed> early = new ArrayList<>();
        for (Feed feed : turn.feeds.values()) {
            long untilNanos = comparedUntilNanos(feed);
            if (turn.nowNanos < untilNanos || turn.nowNanos >= untilNanos + feed.sleptNanos) continue;
            if (feed.isReliable() && feed.newestNanos >= due.sinceNanos()) early.add(feed);
        }
        Member member = turn.moment().member(due.member());
        // The clock may also jump before the member has caught up.
        boolean catchesUp = due.waitNanos() <= 8 * turn.settings.settleNanos() && !turn.feeds.isEmpty();
        if (early.isEmpty() && !catchesUp || member == null) return;
        if (member.isLive()) sendTops(member.address(), early);
        long waitNanos = Math.min(2 * due.waitNanos(), turn.settings.compareNanos() / 8);
        turn.timers.set(new Timer.Remind(due.member(), due.sinceNanos(), waitNanos), turn.nowNanos + due.waitNanos());
    }

    /** Informs a peer up to where this node has the messages. */
    void sendTops(Address to, List<Feed> feeds) {
        List<Top> tops = new ArrayList<>();
        for (Feed feed : feeds) tops.add(new Top(feed.key, top(feed)));
        turn.send(to, tops, Math.max(1, (turn.moment().maxDatagramBytes() - 8) / 18), TopicMessage.Tops::new);
    }

    void onTop(Address from, Top theirs) {
        Feed feed = turn.feeds.get(theirs.source());
        if (feed != null && (feed.own || !feed.isReliable()) || theirs.top() == 0) return;
        if (feed != null && theirs.top() <= feed.low) return;
        Catching before = requested.get(theirs.source());
        if (before != null
                && !before.peer().equals(from)
                && turn.nowNanos - before.atNanos() < 2 * turn.settings.retryNanos()) return;
        // For an unknown source, request only the newest messages first. They show whether there is more.
        catchUp(from, theirs, feed, feed == null ? Math.max(0, theirs.top() - CATCH_UP) : feed.low);
    }

    /** Requests the first messages that are missing after {@code low}. */
    private void catchUp(Address from, Top theirs, @Nullable Feed feed, long low) {
        int wanted = 0;
        long end = low;
        long run = -1;
        long last = Math.min(theirs.top(), low + Feed.AHEAD);
        for (long sequence = low + 1; sequence <= last + 1 && (wanted < CATCH_UP || run >= 0); sequence++) {
            boolean lacking = sequence <= last && wanted < CATCH_UP && (feed == null || !feed.above.contains(sequence));
            if (lacking) {
                wanted++;
                end = sequence;
                if (run < 0) run = sequence;
            } else if (run >= 0) {
                turn.send(from, new TopicMessage.Want(theirs.source(), run, sequence - 1, false));
                run = -1;
            }
        }
        noteRequest(theirs.source(), from, end, theirs.top());
    }

    private void noteRequest(long source, Address peer, long last, long top) {
        requested.putLast(source, new Catching(peer, turn.nowNanos, last, top));
        if (requested.size() > MAX_MISSING) requested.pollFirstEntry();
    }

    /** Requests everything before the first received message of a source. */
    void requestBefore(Feed feed, long sequence, Address of) {
        turn.send(of, new TopicMessage.Want(feed.key, 1, sequence - 1, false));
        noteRequest(feed.key, of, sequence - 1, 0);
    }

    /** A peer no longer stores any messages up to {@code gone.last()}. */
    void onGone(Address from, Gone gone) {
        PublisherId source = gone.source();
        long key = source.key();
        // An answer, so it did not wait while this node slept.
        long bornNanos = turn.nowNanos - gone.ageMillis() * 1_000_000L;
        long sleptNanos = gone.sleptMillis() * 1_000_000L;
        Feed feed = turn.feeds.get(key);
        if (feed == null) {
            if (bornNanos <= turn.forgottenNanos) return;
            if (turn.isOwn(source) || !source.guarantee().isReliable()) return;
            // Remembered from now on, or the next announcement would bring the same report again.
            feed = store.open(source, bornNanos);
            feed.sleptNanos = sleptNanos;
        }
        if (feed.own || gone.last() <= feed.low) return;
        requested.remove(key); // another peer may be asked at once
        long last = gone.last();
        // Expired messages are gone everywhere. If the peer only lacked memory, or its clock was wrong and it did not
        // sleep, several members must agree. If no message proves the number, several answers must, so that one wrong
        // packet does no harm. One member may give them all: perhaps no other one is left from that time.
        boolean expired = turn.nowNanos - bornNanos >= source.windowNanos();
        if (last > feed.highest || !expired) {
            Verdict verdict = verdicts.remove(key);
            if (verdict == null || verdict.low() != feed.low) verdict = new Verdict(feed.low, last, new ArrayList<>());
            if (expired || !verdict.witnesses().contains(from))
                verdict.witnesses().add(from);
            last = Math.min(last, verdict.last());
            int needed = expired ? TopicTurn.WITNESSES : turn.witnesses();
            if (verdict.witnesses().size() < needed) {
                verdicts.put(key, new Verdict(feed.low, last, verdict.witnesses()));
                if (expired) turn.send(from, new TopicMessage.Want(key, last, last, false)); // for the next answer
                fruitless = 0; // the next comparison finds another witness
                if (verdicts.size() > MAX_MISSING) verdicts.pollFirstEntry();
                return;
            }
        }
        feed.newestNanos = Math.max(feed.newestNanos, bornNanos - sleptNanos);
        feed.gone(bornNanos, sleptNanos);
        if (last > feed.highest) feed.claimedNanos = turn.nowNanos;
        // Messages from before this node joined do not concern it.
        if (bornNanos < turn.linkedNanos || bornNanos <= feed.sinceNanos) store.skip(feed, last);
        else store.lose(feed, last);
    }
}
