package dev.grapevine;

import dev.grapevine.core.Event;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Paused;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import java.util.Locale;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Timespan;

/**
 * Java Flight Recorder events, so that failure detector decisions can be correlated with GC pauses and thread activity.
 * They cost nothing unless a recording is running.
 */
final class FlightEvents {
    private FlightEvents() {}

    /** A member's status changed. */
    @Name("dev.grapevine.Verdict")
    @Label("Verdict on a Member")
    @Description("A member is suspected, failed, refuted a suspicion, left, restarted or returned")
    @Category("Grapevine")
    @StackTrace(false)
    static final class Verdict extends jdk.jfr.Event {
        @Label("Node")
        String node = "";

        @Label("Member")
        String member = "";

        @Label("Verdict")
        String verdict = "";

        @Label("Reason")
        String reason = "";

        @Label("Source")
        @Description("The member that reached the verdict")
        String source = "";
    }

    /** The process was paused. */
    @Name("dev.grapevine.Pause")
    @Label("Pause of the Process")
    @Description("The node did not run for a while, so it doubts its own verdicts")
    @Category("Grapevine")
    @StackTrace(false)
    static final class Pause extends jdk.jfr.Event {
        @Label("Node")
        String node = "";

        @Label("Lost Time")
        @Timespan(Timespan.NANOSECONDS)
        long lost;
    }

    /** The node became isolated, or its isolation ended. */
    @Name("dev.grapevine.Isolation")
    @Label("Isolation of the Node")
    @Description("Nobody answers, or somebody answers again")
    @Category("Grapevine")
    @StackTrace(false)
    static final class Isolation extends jdk.jfr.Event {
        @Label("Node")
        String node = "";

        @Label("Over")
        boolean over;

        @Label("Silence")
        @Timespan(Timespan.NANOSECONDS)
        long silence;
    }

    static void happened(String node, Event event) {
        if (!FlightRecorder.isInitialized()) return; // avoids initializing JFR in processes that do not use it
        switch (event) {
            case MemberChanged change
            when change.kind() != Kind.JOINED && change.kind() != Kind.UPDATED -> {
                Verdict verdict = new Verdict();
                if (!verdict.shouldCommit()) return;
                verdict.node = node;
                verdict.member = change.member().name();
                verdict.verdict = change.kind().name().toLowerCase(Locale.ROOT);
                verdict.reason = change.evidence().reason();
                verdict.source = change.evidence().source();
                verdict.commit();
            }
            case Paused paused -> {
                Pause pause = new Pause();
                pause.node = node;
                pause.lost = paused.pauseNanos();
                pause.commit();
            }
            case Isolated cut -> isolation(node, false, cut.silentNanos());
            case Rejoined again -> isolation(node, true, again.silentNanos());
            default -> {}
        }
    }

    private static void isolation(String node, boolean over, long silentNanos) {
        Isolation isolation = new Isolation();
        isolation.node = node;
        isolation.over = over;
        isolation.silence = silentNanos;
        isolation.commit();
    }
}
