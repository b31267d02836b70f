package dev.grapevine.sim.scenario;

import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.sim.BootContext;
import dev.grapevine.swim.MemberCommand;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link java.util.ServiceLoader} interface for other protocols, which a scenario selects with {@code protocol =
 * NAME}. Their events are translated into core's events, on which metrics and invariants are defined.
 */
public interface Protocol {
    /** Returns the protocol's name in scenarios. */
    String name();

    /**
     * Creates a machine.
     *
     * @param cluster the cluster name, if the protocol has one
     * @param node the node name
     */
    Machine start(String cluster, String node, BootContext start);

    /** Translates a command for this protocol. Returns null if there is no equivalent. */
    @Nullable
    Command command(MemberCommand command);

    /** Creates the translator for one machine's events. */
    Translator translator(String node);

    /** Translates the events of one machine into core's events. */
    interface Translator {
        /**
         * Passes the translation of {@code event} to {@code listener}, if there is one. Called for each event in order.
         *
         * @param atNanos the machine's time
         */
        void translate(Event event, long atNanos, Consumer<? super MembershipEvent> listener);

        /** Returns the evidence for a member's status, oldest first; empty for an unknown member. */
        List<Evidence> why(String member);
    }
}
