package dev.grapevine.agent.catalog;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.membership.Member;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One replicated fact about a host without an agent. Each is written on its own, so that agents that register different
 * services of a host at the same time lose nothing. The component names are the keys of the replicated JSON.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "record")
@JsonSubTypes({
    @JsonSubTypes.Type(value = ExternalRecord.OfHost.class, name = "host"),
    @JsonSubTypes.Type(value = ExternalRecord.OfService.class, name = "service"),
    @JsonSubTypes.Type(value = ExternalRecord.OfCheck.class, name = "check"),
    @JsonSubTypes.Type(value = ExternalRecord.OfRemovedCheck.class, name = "removedCheck"),
    @JsonSubTypes.Type(value = ExternalRecord.OfResult.class, name = "result")
})
public sealed interface ExternalRecord {
    /** Returns what identifies this record among those of its host. */
    String localKey();

    /** Returns the prefix of a host's keys; the name may be in any case. */
    static String prefix(String host) {
        return URLEncoder.encode(host.toLowerCase(Locale.ROOT), StandardCharsets.UTF_8) + "/";
    }

    /** The host itself, without which its other records are not listed. */
    record OfHost(String name, String id, String address, Map<String, String> taggedAddresses, Map<String, String> meta)
            implements ExternalRecord {
        public OfHost {
            if (name.isEmpty()) throw new IllegalArgumentException("name is empty");
            Objects.requireNonNull(id);
            taggedAddresses = Map.copyOf(taggedAddresses);
            meta = Map.copyOf(meta);
        }

        @Override
        public String localKey() {
            return "host";
        }
    }

    /**
     * A service without its checks.
     *
     * @param checkIds of its own and its host's checks that were registered with it. A concurrent deregistration can remove those
     *     and spare the service, which must not pass then.
     */
    record OfService(Service service, List<String> checkIds) implements ExternalRecord {
        public OfService(Service service, @Nullable List<String> checkIds) {
            this.service = service;
            this.checkIds = checkIds == null ? List.of() : List.copyOf(checkIds); // older records have none
        }

        @Override
        public String localKey() {
            return "service/" + service.id();
        }
    }

    /**
     * A check.
     *
     * @param serviceId empty for a check of the host
     * @param check with the status that was registered
     * @param definition how agents run it, as JSON; empty if they do not
     */
    record OfCheck(String serviceId, Check check, String definition) implements ExternalRecord {
        public OfCheck {
            Stream.of(
                            serviceId,
                            definition,
                            check.id(),
                            check.name(),
                            check.health(),
                            check.output(),
                            check.type(),
                            check.notes())
                    .forEach(Objects::requireNonNull);
        }

        @Override
        public String localKey() {
            return "check/" + check.id();
        }
    }

    /**
     * The tombstone of a check that was removed on purpose while a service lists it. Writing that service again instead could undo
     * its concurrent deregistration.
     */
    record OfRemovedCheck(String checkId) implements ExternalRecord {
        public OfRemovedCheck {
            Objects.requireNonNull(checkId);
        }

        @Override
        public String localKey() {
            return "check/" + checkId;
        }
    }

    /**
     * One agent's latest result of a check. It is a record of its own, so that a late result cannot undo a deregistration,
     * and so that the sides of a partition do not overwrite each other.
     *
     * @param definitionHash of the definition that was run; the result says nothing about another
     * @param agent with its {@code generation}, the member that wrote it
     * @param probedBy the member whose probe it was
     * @param absent the {@linkplain #idOf members} that were cut off when a failure began, and have not been asked since
     * @param checkedMillis when, since the epoch
     * @param staleMillis when it becomes stale, since the epoch
     */
    record OfResult(
            String checkId,
            int definitionHash,
            String agent,
            long generation,
            String probedBy,
            Outcome outcome,
            String output,
            Set<Integer> absent,
            long checkedMillis,
            long staleMillis)
            implements ExternalRecord {
        /** From best to worst. */
        public enum Outcome {
            PASSING,
            WARNING,
            /** Critical, without a second opinion. */
            SUSPECT,
            CRITICAL,
            /** Critical for too long. The service is only hidden, since a member that is cut off may still reach it. */
            DEREGISTERED;

            public static Outcome of(Health health) {
                return switch (health) {
                    case PASSING -> PASSING;
                    case WARNING -> WARNING;
                    case CRITICAL -> CRITICAL;
                };
            }

            /** Returns the health as the agent that wrote the result saw it. */
            public Health health() {
                return this == PASSING ? Health.PASSING : this == WARNING ? Health.WARNING : Health.CRITICAL;
            }
        }

        public OfResult {
            Stream.of(checkId, agent, probedBy, outcome, output).forEach(Objects::requireNonNull);
            absent = Set.copyOf(absent);
        }

        /** Returns a hash of a member's identity. */
        public static int idOf(Member member) {
            return (member.name() + "/" + member.generation()).hashCode();
        }

        public boolean isOf(OfCheck check) {
            return checkId.equals(check.check().id())
                    && definitionHash == check.definition().hashCode();
        }

        public boolean isStale(long nowMillis) {
            return nowMillis >= staleMillis;
        }

        /** Hashed, since the two names together may be too long for a key. */
        @Override
        public String localKey() {
            return "state/" + UUID.nameUUIDFromBytes((agent + "\n" + checkId).getBytes(StandardCharsets.UTF_8));
        }
    }
}
