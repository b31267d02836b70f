package dev.grapevine.node.logging;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.NameConflict;
import dev.grapevine.membership.MembershipEvent.Paused;
import dev.grapevine.membership.MembershipEvent.Quarantined;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import dev.grapevine.membership.MembershipEvent.SelfPreservationEnded;
import dev.grapevine.membership.MembershipEvent.SelfPreservationStarted;
import dev.grapevine.node.health.HealthReasons;
import dev.grapevine.runtime.RuntimeEvent;
import dev.grapevine.runtime.WorkerPool;
import dev.grapevine.stack.NodeEvent.LagChanged;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.swim.Membership;
import dev.grapevine.topic.TopicEvent;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.KeyMismatch;
import dev.grapevine.transport.engine.PacketsRejected;
import dev.grapevine.transport.engine.PeerRefused;
import dev.grapevine.transport.engine.TransportSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.event.Level;

/**
 * Writes protocol events to the operator's log: membership changes with their reasons, rejected packets and lost
 * messages. A steady cluster logs nothing. Output is rate-limited, with one summary line for what was suppressed.
 * Called on the event loop, so the log itself is written asynchronously. Also emits the JFR events.
 */
public final class EventLogger {
    private static final long WINDOW_NANOS = 1_000_000_000;
    private static final long PATH_INTERVAL_NANOS = 10_000_000_000L;
    private static final long JOIN_NANOS = 2_000_000_000L; // ample for a seed that runs
    private static final int MAX_LINES_PER_WINDOW = 20;
    private static final int MAX_REFUSALS = 256;

    private record Line(Level level, String text) {}

    private final String self;
    private final Predicate<Level> enabled;
    private final BiConsumer<Level, String> log;
    private final ConcurrentLinkedQueue<Line> lines = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean writing = new AtomicBoolean();
    private final List<String> joined = new ArrayList<>();
    private final Map<String, Long> refusals = new HashMap<>();
    private long windowNanos = System.nanoTime();
    private List<PathStatus> loggedPaths = List.of();
    private List<Reason> loggedPathReasons = List.of();
    private long pathsLoggedNanos = windowNanos - PATH_INTERVAL_NANOS;
    private final long startedNanos = windowNanos;
    private volatile Supplier<String> seedProblems = () -> "";
    private boolean hasHadPeer; // until then, silence and stale state are what the first member has to expect
    private boolean hasLoggedAlone;
    private boolean hasLoggedSilence;
    private boolean hasLoggedLag;
    private int written;
    private int suppressed;

    public EventLogger(String self) {
        this(self, LOG::isEnabledForLevel, (level, text) -> LOG.atLevel(level).log("{}: {}", self, text));
    }

    /** @param log called by one thread at a time, in order, and never on the event loop */
    EventLogger(String self, Predicate<Level> enabled, BiConsumer<Level, String> log) {
        this.self = self;
        this.enabled = enabled;
        this.log = log;
    }

    public void started(Address bound, NodeSettings settings) {
        TransportSettings transport = settings.transport();
        boolean hasKey = settings.keys() != null;
        boolean hasTls = transport.tls() != null;
        String protection =
                hasKey && (hasTls || transport.encryption() != EncryptionMode.ACCEPT) ? "encrypted" : "plaintext";
        write(
                Level.INFO,
                "listening on " + bound + (transport.mode() == TransportMode.TCP ? " (TCP only)" : "")
                        + (bound.equals(settings.address()) ? "" : ", advertising " + settings.address())
                        + ", cluster \"" + settings.cluster() + "\", "
                        + (transport.dialsTls() ? "mutual TLS" : protection));
        if (transport.encryption() != EncryptionMode.REQUIRE)
            write(
                    Level.WARN,
                    "encryption mode " + transport.encryption().name().toLowerCase(Locale.ROOT)
                            + (hasTls
                                    ? ": this node accepts peers without a certificate. Finish moving to TLS"
                                    : ": this node accepts plaintext, so its key keeps nobody out. Finish switching encryption on or off"));
    }

    /** Sets the source of what is wrong with the seeds; it must be thread-safe, and empty if nothing is. */
    public void explainAlone(Supplier<String> seedProblems) {
        this.seedProblems = seedProblems;
    }

    /** Says once that a node which has just started has found no other member. Called after every input. */
    public void logIfAlone(Membership membership) {
        if (hasHadPeer || hasLoggedAlone || System.nanoTime() - startedNanos < JOIN_NANOS) return;
        hasLoggedAlone = true;
        String problems = seedProblems.get();
        String cause = membership.isJoining()
                ? "no seed has responded yet, and it keeps trying"
                : "others can join it at " + membership.self().address();
        write(
                Level.INFO,
                "this node is alone, which is normal for the first member: " + cause
                        + (problems.isEmpty() ? "" : " (" + problems + ")"));
    }

    public void onEvent(Event event) {
        FlightEvents.record(self, event);
        switch (event) {
            case MemberChanged change -> onMemberChanged(change);
            case LagChanged(boolean isLagging, long stalenessNanos) -> {
                if (isLagging && hasHadPeer) warn(HealthReasons.lagging(stalenessNanos));
                else if (hasLoggedLag) write(Level.INFO, "replicated state is current again");
                hasLoggedLag = isLagging && hasHadPeer;
            }
            case Isolated isolated
            when hasHadPeer -> {
                hasLoggedSilence = true;
                write(
                        Level.WARN,
                        "no packets received for " + seconds(isolated.silentNanos())
                                + ": this node may be partitioned");
            }
            case Rejoined rejoined
            when hasLoggedSilence ->
                write(
                        Level.INFO,
                        rejoined.from() + " responded after " + seconds(rejoined.silentNanos()) + " of silence");
            case SelfPreservationStarted started ->
                write(
                        Level.WARN,
                        started.suspects() + " of " + started.viewSize()
                                + " members are unreachable; self-preservation suspends failure declarations");
            case SelfPreservationEnded ended ->
                write(Level.INFO, "self-preservation ended after " + seconds(ended.durationNanos()));
            case NameConflict conflict -> {
                hasLoggedAlone = true; // this is why
                write(Level.ERROR, conflict.message());
            }
            case Quarantined quarantined ->
                write(
                        Level.WARN,
                        "this node was declared failed " + quarantined.failures()
                                + " times and is quarantined until it has been healthy for "
                                + seconds(quarantined.holdDownNanos()));
            case Paused paused
            when paused.pauseNanos() >= WINDOW_NANOS ->
                write(
                        Level.WARN,
                        "this process was paused for " + seconds(paused.pauseNanos())
                                + " (GC, host suspension or CPU starvation)");
            case PacketsRejected rejected -> write(Level.WARN, message(rejected));
            case PeerRefused refused -> warnOnce(refused.message());
            case KeyMismatch mismatch -> warnOnce(mismatch.message());
            case RuntimeEvent.TlsFailed failed -> warnOnce(failed.message());
            case TopicEvent.Lost lost ->
                write(
                        Level.WARN,
                        "lost messages " + lost.first() + " to " + lost.last() + " from "
                                + lost.publisher().origin() + " on topic "
                                + lost.topic());
            case TopicEvent.LostOnUnknownTopics lost ->
                write(
                        Level.WARN,
                        "lost " + lost.count() + " messages from "
                                + lost.publisher().origin() + " on unknown topics");
            case TopicEvent.CutOff cutOff ->
                write(
                        Level.WARN,
                        "the member at " + cutOff.member() + " is too slow for its topics; "
                                + cutOff.publisher().origin() + " no longer waits for it, so it may lose messages");
            case StateEvent.SetAside setAside -> warn(HealthReasons.setAside(setAside));
            case StateEvent.Diverged diverged -> warn(HealthReasons.diverged(diverged));
            case StateEvent.GapClosed() ->
                write(
                        Level.WARN,
                        "gave up on some writes of a process that has ended, since they have not arrived within maxSeparation:"
                                + " wait for replication of writes that must survive a crash");
            case StateEvent.SiblingsDropped dropped ->
                write(
                        Level.WARN,
                        "the concurrent values of " + dropped.key().namespace().substring(1) + "/"
                                + dropped.key().name() + " exceed " + dropped.limitBytes()
                                + " bytes; dropped the largest " + dropped.count());
            case StateEvent.CapacityExceeded(long bytes, long limit) ->
                write(
                        Level.ERROR,
                        "ignoring updates of replicated state: it has " + bytes + " bytes, the limit is " + limit);
            case TopicEvent.Missed missed ->
                write(
                        Level.WARN,
                        "this node may have missed topic messages of the last " + seconds(missed.outageNanos())
                                + " that are no longer tracked: it was disconnected for too long, or topicBufferBytes is too small for so many publishers");
            default -> {}
        }
    }

    /** A refused peer tries again and again, so each sentence is written once a minute. */
    private void warnOnce(String text) {
        long now = System.nanoTime();
        refusals.values().removeIf(writtenNanos -> now - writtenNanos > 60 * WINDOW_NANOS);
        if (refusals.containsKey(text)) return;
        if (refusals.size() < MAX_REFUSALS) refusals.put(text, now);
        write(Level.WARN, text);
    }

    public void info(Reason reason) {
        write(Level.INFO, reason.message());
    }

    private void warn(Reason reason) {
        write(Level.WARN, reason.message());
    }

    /**
     * Logs the changes of the degraded paths. A firewall affects all peers, and they are tested one by one, so this writes
     * one line per kind of fault, at most every ten seconds.
     */
    @SuppressWarnings("ReferenceEquality") // called after every input, mostly with the same list
    public void onPaths(List<PathStatus> degraded) {
        if (degraded == loggedPaths || System.nanoTime() - pathsLoggedNanos < PATH_INTERVAL_NANOS) return;
        loggedPaths = degraded;
        List<Reason> reasons = HealthReasons.of(degraded);
        if (reasons.equals(loggedPathReasons)) return;
        pathsLoggedNanos = System.nanoTime();
        for (Reason reason : reasons) if (!loggedPathReasons.contains(reason)) warn(reason);
        for (Reason before : loggedPathReasons)
            if (reasons.stream().noneMatch(reason -> reason.kind() == before.kind()))
                write(
                        Level.INFO,
                        "no longer observed: "
                                + before.message().substring(0, before.message().lastIndexOf(": ")));
        loggedPathReasons = reasons;
    }

    private static String message(PacketsRejected rejected) {
        String problem = switch (rejected.reason()) {
            case UNKNOWN_KEY -> "encrypted with an unknown key";
            case DECRYPTION_FAILED -> "decryption failed (forged, corrupt or wrong key)";
            case ENCRYPTION_MISMATCH -> "one side is encrypted and the other is plaintext, or only one requires TLS";
            case IMPERSONATION -> "it claims the name of another member; put its certificate on the denylist";
            case OTHER_CLUSTER -> "different cluster name";
            case UNKNOWN_VERSION -> "unsupported protocol version";
            default -> "malformed (" + rejected.reason() + ")";
        };
        String packets = rejected.packets() == 1 ? "1 packet" : rejected.packets() + " packets";
        return "dropped " + packets + " from " + rejected.from() + ": " + problem;
    }

    private void onMemberChanged(MemberChanged change) {
        String name = change.member().name();
        if (name.equals(self)) return;
        hasHadPeer = true;
        if (change.kind() == Kind.JOINED) {
            if (enabled.test(Level.INFO))
                joined.add(name); // batched, since a joining node learns of all members at once
            return;
        }
        Level level = switch (change.kind()) {
            case FAILED -> Level.WARN;
            case LEFT, RESTARTED, RETURNED, REAPED -> Level.INFO;
            default -> Level.DEBUG;
        };
        if (joined.contains(name)) logJoins();
        String source = change.evidence().source();
        write(
                level,
                name + " " + change.kind().name().toLowerCase(Locale.ROOT) + ": "
                        + change.evidence().reason()
                        + (source.isEmpty() || source.equals(name) || source.equals(self)
                                ? ""
                                : " (reported by " + source + ")"));
    }

    /** Flushes batched joins and the count of suppressed lines. Called after every input. */
    public void afterInput() {
        if (joined.isEmpty() && suppressed == 0) return;
        long now = System.nanoTime();
        if (now - windowNanos < WINDOW_NANOS) return;
        windowNanos = now;
        written = 0;
        if (suppressed > 0) add(Level.INFO, suppressed + " log lines were suppressed");
        suppressed = 0;
        if (!joined.isEmpty()) logJoins();
    }

    private void logJoins() {
        add(Level.INFO, "new members: " + HealthReasons.names(joined));
        joined.clear();
    }

    private static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.1f s", nanos / 1e9);
    }

    private void write(Level level, String text) {
        if (!enabled.test(level)) return;
        long now = System.nanoTime();
        if (suppressed == 0 && now - windowNanos >= WINDOW_NANOS) {
            windowNanos = now;
            written = 0;
        }
        if (++written > MAX_LINES_PER_WINDOW) suppressed++;
        else add(level, text);
    }

    private void add(Level level, String text) {
        lines.add(new Line(level, text));
        if (!writing.getAndSet(true)) WorkerPool.SHARED.execute(this::drain);
    }

    private void drain() {
        do {
            for (Line line; (line = lines.poll()) != null; ) log.accept(line.level(), line.text());
            writing.set(false);
        } while (!lines.isEmpty() && !writing.getAndSet(true));
    }
}
