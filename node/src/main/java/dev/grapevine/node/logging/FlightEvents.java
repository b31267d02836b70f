package dev.grapevine.node.logging;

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
    @Name("dev.grapevine.MemberStatusChange")
    @Label("Member Status Change")
    @Description("A member is suspected, failed, refuted a suspicion, left, restarted or returned")
    @Category("Grapevine")
    @StackTrace(false)
    static final class MemberStatusChange extends jdk.jfr.Event {
        @Label("Node")
        String node = "";

        @Label("Member")
        String member = "";

        @Label("Change")
        String change = "";

        @Label("Reason")
        String reason = "";

        @Label("Source")
        @Description("The member that reported the change")
        String source = "";
    }

    /** The process was paused. */
    @Name("dev.grapevine.Pause")
    @Label("Process Pause")
    @Description("The node did not run for a while, so it distrusts its own failure detector")
    @Category("Grapevine")
    @StackTrace(false)
    static final class Pause extends jdk.jfr.Event {
        @Label("Node")
        String node = "";

        @Label("Pause Time")
        @Timespan(Timespan.NANOSECONDS)
        long pauseTime;
    }

    /** The node became isolated, or its isolation ended. */
    @Name("dev.grapevine.Isolation")
    @Label("Node Isolation")
    @Description("The node stopped or resumed receiving packets from its peers")
    @Category("Grapevine")
    @StackTrace(false)
    static final class Isolation extends jdk.jfr.Event {
        @Label("Node")
        String node = "";

        @Label("Ended")
        boolean ended;

        @Label("Silence")
        @Timespan(Timespan.NANOSECONDS)
        long silenceTime;
    }

    static void record(String node, Event event) {
        if (!FlightRecorder.isInitialized()) return; // avoids initializing JFR in processes that do not use it
        switch (event) {
            case MemberChanged change
            when change.kind() != Kind.JOINED && change.kind() != Kind.UPDATED -> {
                MemberStatusChange recorded = new MemberStatusChange();
                if (!recorded.shouldCommit()) return;
                recorded.node = node;
                recorded.member = change.member().name();
                recorded.change = change.kind().name().toLowerCase(Locale.ROOT);
                recorded.reason = change.evidence().reason();
                recorded.source = change.evidence().source();
                recorded.commit();
            }
            case Paused paused -> {
                Pause pause = new Pause();
                pause.node = node;
                pause.pauseTime = paused.pauseNanos();
                pause.commit();
            }
            case Isolated isolated -> isolation(node, false, isolated.silentNanos());
            case Rejoined rejoined -> isolation(node, true, rejoined.silentNanos());
            default -> {}
        }
    }

    private static void isolation(String node, boolean ended, long silentNanos) {
        Isolation isolation = new Isolation();
        isolation.node = node;
        isolation.ended = ended;
        isolation.silenceTime = silentNanos;
        isolation.commit();
    }
}
