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
 * Another protocol that scenarios can run, with {@code protocol = NAME}; found with {@link java.util.ServiceLoader}.
 * The events of its machines are translated into core's events, which the measurements and rules use.
 */
public interface Protocol {
    /** The protocol's name in scenarios. */
    String name();

    /**
     * A new machine.
     *
     * @param cluster the name of its cluster, if the protocol has such names
     * @param node the name of its member
     */
    Machine start(String cluster, String node, BootContext start);

    /** Translates a command for this protocol; null if the protocol has none like it. */
    @Nullable
    Command command(MemberCommand command);

    /** Translates the events of one machine, from its start on. */
    Translator translator(String node);

    /** Translates the events of one machine into core's events. */
    interface Translator {
        /**
         * Passes the translation of {@code event} to {@code listener}, if there is one. Called for each event in order.
         *
         * @param atNanos the machine's time
         */
        void translate(Event event, long atNanos, Consumer<? super MembershipEvent> listener);

        /** Why a member has its status: its evidence, oldest first; empty for an unknown member. */
        List<Evidence> why(String member);
    }
}
