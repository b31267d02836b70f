package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;

/**
 * Tracks how well this node itself works, from the results of its own probes and from what others claim about it. The
 * result decides whether the node may accuse others ({@link #mayAccuse}), declare them failed ({@link #judgeInNanos}),
 * and return after it was declared failed itself ({@link #mayReturn}).
 */
final class Health {
    private static final int WELL_SCORE = 2;
    private static final int TROUBLE_PERIODS = 10; // probe periods after trouble in which the node is not healthy
    private static final int STORM_MINIMUM = 8; // suspects: a small cluster may lose a third in one crash
    private static final int ISOLATED_PERIODS = 3;
    private static final int ISOLATED_PROBES = 2;

    private static final int FAILURES = 3; // within FAILURE_PERIODS
    private static final int FAILURE_PERIODS = 300; // probe periods
    private static final int ONE_FAILURE_PERIODS = 5; // both sides of a healed partition may report the same failure
    private static final int ACCUSATIONS = 3; // refuted suspicions within ACCUSATION_PERIODS
    private static final int ACCUSATION_PERIODS = 30;
    private static final int WELL_PERIODS = 30;
    private static final int WELL_PROBES =
            20; // probes with a direct answer; time alone proves little, since a sick node probes rarely
    private static final int MAX_DOUBLINGS = 4;
    private static final int PATIENCE = 10; // times the healthy period, after which the node returns in any case
    private static final int OTHER_SIDE = 3; // members; with fewer, sick nodes would excuse each other
    private static final int OTHER_SIDE_PERIODS = 120;

    private final Turn turn;
    private final int maxScore;
    private int score;
    private long receivedNanos; // when the last packet from another node arrived; 0 for none
    private int unanswered; // probes since then
    private boolean isolated;
    private long connectedNanos; // start of the present time without isolation
    private long troubledNanos = Long.MIN_VALUE / 2;
    private int directAnswers; // regular probes with a direct answer since the last trouble
    private boolean storm;
    private long stormBeganNanos;

    private final ArrayDeque<Long> failures = new ArrayDeque<>();
    private final ArrayDeque<Long> accusations = new ArrayDeque<>();
    private final LinkedHashMap<String, Long> missed = new LinkedHashMap<>(); // when; the latest last
    private boolean restrained;
    private long restrainedNanos;
    private int doublings;
    private long accusedIncarnation;

    Health(Turn turn) {
        this.turn = turn;
        maxScore = turn.settings.maxLocalHealth();
    }

    // ---- inputs ----

    /** A packet from another node arrived. Returns whether it ended an isolation. */
    boolean received(Address from) {
        long silent = turn.nowNanos - receivedNanos;
        receivedNanos = turn.nowNanos;
        if (!isolated) return false;
        isolated = false;
        connectedNanos = turn.nowNanos;
        turn.publish(new MembershipEvent.Rejoined(from, silent));
        return true;
    }

    /** A probe was answered. */
    void answered(boolean routine, boolean directly) {
        unanswered = 0;
        if (routine) better();
        if (routine && directly) directAnswers++;
    }

    /**
     * A probe got no answer on any path.
     *
     * @param missed relays that did not even send a nack; 1 if no relay was asked
     * @param refused whether the host refused the connection. That is an answer, so our own health is not in doubt
     */
    void unanswered(boolean routine, int missed, boolean refused) {
        unanswered++;
        if (!routine || refused) return;
        worse(missed);
        if (missed > 0) troubled();
    }

    /** Neither this node nor another one, which it hears, could reach that member. */
    void missedTogether(String member) {
        missed.putLast(member, turn.nowNanos);
        if (missed.size() > OTHER_SIDE) missed.pollFirstEntry();
    }

    /** This process lost time. */
    void paused(long lostNanos) {
        worse(1 + (int) Math.min(8, lostNanos / turn.settings.probeIntervalNanos()));
        turn.publish(new MembershipEvent.Paused(lostNanos, score));
        if (lostNanos >= turn.settings.probeIntervalNanos()) troubled();
        if (lostNanos >= ISOLATED_PERIODS * turn.settings.probeIntervalNanos()) connectedNanos = turn.nowNanos;
    }

    /** This node probably caused what it saw, so it doubts itself for a while. */
    void troubled() {
        troubledNanos = turn.nowNanos;
        directAnswers = 0;
    }

    /** Reports an isolation if no other node sends anything. */
    void checkIsolation(boolean expectsCompany) {
        long silent = turn.nowNanos - receivedNanos;
        boolean knowsSomebody = turn.table.size() > 1;
        if (isolated
                || !expectsCompany && !knowsSomebody
                || silent < ISOLATED_PERIODS * turn.settings.probeIntervalNanos()) return;
        if (knowsSomebody && unanswered < ISOLATED_PROBES) return;
        isolated = true;
        turn.publish(new MembershipEvent.Isolated(silent, turn.table.size() - 1, unanswered));
    }

    // ---- Lifeguard's local health score: 0 is healthy ----

    int score() {
        return score;
    }

    void better() {
        if (score > 0) score--;
    }

    /** @param by steps, {@code >= 0}: a score below 0 would shrink timeouts to nothing */
    void worse(int by) {
        if (by < 0) throw new IllegalArgumentException("local health cannot get worse by " + by);
        score = Math.min(maxScore, score + by);
    }

    /** A timeout, stretched by this node's health score. */
    long stretch(long nanos) {
        return nanos * (score + 1);
    }

    /**
     * The time between two regular probes. A node in trouble probes less often, since it may accuse others wrongly.
     * After it was declared failed, it probes at full pace: it must find out whether the fault is its own, and when it
     * is over.
     */
    long probeNanos() {
        boolean failed = !failures.isEmpty()
                && turn.nowNanos - failures.getLast() < WELL_PERIODS * turn.settings.probeIntervalNanos();
        return restrained || failed ? turn.settings.probeIntervalNanos() : stretch(turn.settings.probeIntervalNanos());
    }

    /** Whether this node had no reason to doubt itself recently. */
    boolean isWell() {
        return score <= WELL_SCORE
                && turn.nowNanos - troubledNanos > TROUBLE_PERIODS * turn.settings.probeIntervalNanos();
    }

    /** How long this node has been connected to others without a gap. */
    long connectedNanos() {
        return turn.nowNanos - connectedNanos;
    }

    // ---- accusing others ----

    /**
     * Whether a failed probe since {@code sinceNanos} proves anything about its target. It does not if this node has
     * received nothing at all since then although other members are alive: the fault is then most likely its own. After
     * a silence that grows with the cluster, the node trusts its probes again.
     */
    boolean mayAccuse(long sinceNanos) {
        int others = turn.table.live() - 2;
        long patience = turn.settings.probeIntervalNanos() * Math.min(60, 5L * others);
        if (turn.settings.partialView()) return true; // a wrongly dropped neighbour is easily replaced
        return others <= 0 || receivedNanos >= sinceNanos || turn.nowNanos - receivedNanos >= patience;
    }

    // ---- declaring others failed ----

    /**
     * 0 if a suspicion may now end in a verdict. Otherwise, in a storm or during a silence, the time to wait before the
     * next check.
     */
    long judgeInNanos() {
        if (storm) return turn.settings.selfPreservationWindowNanos();
        return mayAccuse(turn.nowNanos - 5 * turn.settings.probeIntervalNanos() / 2)
                ? 0
                : turn.jittered(turn.settings.probeIntervalNanos());
    }

    /**
     * Whether so many members turned suspect at once that the fault more likely lies with this node or the network. No
     * member is removed in a storm.
     */
    boolean isStorm() {
        return storm;
    }

    /** A suspicion began; {@code recent} ones began within the storm window. */
    void suspected(int recent) {
        int view = turn.table.live();
        double share = recent / (double) Math.max(1, view);
        if (storm || recent < STORM_MINIMUM || share <= turn.settings.selfPreservationThreshold()) return;
        storm = true;
        stormBeganNanos = turn.nowNanos;
        turn.publish(new MembershipEvent.SelfPreservationStarted(recent, view, share));
    }

    /** The storm is over. The {@code held} postponed suspects get a final probe. */
    void stormEnded(int held) {
        storm = false;
        turn.publish(new MembershipEvent.SelfPreservationEnded(held, turn.nowNanos - stormBeganNanos));
    }

    // ---- returning ----

    /**
     * Another node lists this node as suspect or failed. Returns whether this node should stay out for now instead of
     * refuting.
     *
     * <p>It stays out if others found it failed repeatedly, or suspected it often before they removed it, and its own
     * probes agree that it is in trouble. An immediate return would only disturb the cluster again. The node decides
     * from its own evidence: no other node keeps a list, and sick accusers cannot keep a healthy node out.
     */
    boolean staysOut(long incarnation, Status status) {
        if (restrained) {
            accusedIncarnation = Math.max(accusedIncarnation, incarnation);
            return true;
        }
        if (turn.nowNanos - restrainedNanos > 2 * PATIENCE * wellNanos()) doublings = 0; // the last stay was long ago
        if (status == Status.SUSPECT) note(accusations, ACCUSATION_PERIODS);
        if (status != Status.FAILED) return false;
        long soon = ONE_FAILURE_PERIODS * turn.settings.probeIntervalNanos();
        if (failures.isEmpty() || turn.nowNanos - failures.getLast() >= soon) note(failures, FAILURE_PERIODS);
        // Our probes may work although nobody reaches the address we announce. So many failures are reason enough.
        if (failures.size() >= 2 * FAILURES) troubled();
        prune(accusations, ACCUSATION_PERIODS);
        if (failures.size() < FAILURES && accusations.size() < ACCUSATIONS
                || turn.nowNanos - troubledNanos >= wellNanos()) return false;
        restrained = true;
        restrainedNanos = turn.nowNanos;
        accusedIncarnation = incarnation;
        turn.publish(new MembershipEvent.Quarantined(failures.size(), accusations.size(), wellNanos()));
        return true;
    }

    /** Whether this node and others lately missed the same members. A sick node misses those that others reach. */
    boolean sawPartition() {
        return missed.size() == OTHER_SIDE
                && turn.nowNanos - missed.firstEntry().getValue()
                        < OTHER_SIDE_PERIODS * turn.settings.probeIntervalNanos();
    }

    boolean isRestrained() {
        return restrained;
    }

    /** The highest incarnation in claims against this node while it stayed out. */
    long accusedIncarnation() {
        return accusedIncarnation;
    }

    /**
     * Whether this node stayed out and is now healthy for long enough to return. That time doubles with each stay. It
     * returns at once if it finds that the network was at fault.
     */
    boolean mayReturn() {
        if (!restrained) return false;
        boolean well = turn.nowNanos >= troubledNanos + wellNanos() && directAnswers >= WELL_PROBES;
        if (!well && !sawPartition() && turn.nowNanos < restrainedNanos + PATIENCE * wellNanos()) return false;
        restrained = false;
        if (!sawPartition()) doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
        return true;
    }

    private long wellNanos() {
        return WELL_PERIODS * turn.settings.probeIntervalNanos() << doublings;
    }

    private void note(ArrayDeque<Long> moments, int periods) {
        prune(moments, periods);
        moments.addLast(turn.nowNanos);
        if (moments.size() > 16) moments.removeFirst();
    }

    private void prune(ArrayDeque<Long> moments, int periods) {
        long from = turn.nowNanos - periods * turn.settings.probeIntervalNanos();
        while (!moments.isEmpty() && moments.getFirst() < from) moments.removeFirst();
    }
}
