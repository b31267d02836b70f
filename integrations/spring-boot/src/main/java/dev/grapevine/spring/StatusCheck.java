package dev.grapevine.spring;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import java.util.List;
import java.util.Locale;

/** Translates between Spring's status codes and the checks of a service. A check's output is the code. */
final class StatusCheck {
    static final String UP = "UP";
    static final String DOWN = "DOWN";
    private static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";
    private static final String HEALTH = "Actuator health";
    private static final String SERVER = "server";

    private StatusCheck() {}

    /** Fails for the codes for which Actuator responds with 503. */
    static Check ofHealth(String status) {
        boolean fails = status.equals(DOWN) || status.equals(OUT_OF_SERVICE);
        return new Check("health", HEALTH, fails ? Health.CRITICAL : Health.PASSING, status);
    }

    /**
     * The check of a web server that does not answer. If no other instance is healthy either, the cause may be an overload, which
     * turning all clients away would make an outage. It is then only a warning.
     */
    static Check ofSilentServer(boolean hasHealthyPeer) {
        return new Check(SERVER, "Web server", hasHealthyPeer ? Health.CRITICAL : Health.WARNING, DOWN);
    }

    /** Returns whether nothing is wrong with the service, except perhaps that its web server does not answer. */
    static boolean passesButForServer(Service service) {
        return service.checks().stream()
                .allMatch(
                        check -> check.health() == Health.PASSING || check.id().equals(SERVER));
    }

    /** @param status as returned by {@link #parse} */
    static Check ofOperator(String status) {
        return new Check("status", "Instance status", status.equals(UP) ? Health.PASSING : Health.CRITICAL, status);
    }

    /** @throws IllegalArgumentException if an operator cannot choose this status */
    static String parse(String status) {
        String code = status.toUpperCase(Locale.ROOT);
        if (!List.of(UP, DOWN, OUT_OF_SERVICE).contains(code))
            throw new IllegalArgumentException("status must be UP, DOWN or OUT_OF_SERVICE: " + status);
        return code;
    }

    /** Returns whether the starter has registered the service, and not the application's own code. */
    static boolean isAutomatic(Service service) {
        return service.checks().stream().anyMatch(check -> check.name().equals(HEALTH));
    }

    static String statusOf(Service service) {
        if (service.health() == Health.PASSING) return UP;
        return service.checks().stream().anyMatch(check -> check.output().equals(OUT_OF_SERVICE))
                ? OUT_OF_SERVICE
                : DOWN;
    }
}
