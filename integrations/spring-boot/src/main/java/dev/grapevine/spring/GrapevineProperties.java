package dev.grapevine.spring;

import dev.grapevine.membership.MembershipSettings.Profile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the application's node, {@code grapevine.*}. A {@link GrapevineCustomizer} can change all others.
 *
 * @param enabled whether the application has a node
 * @param name unique in the cluster. The default is made of the application's name, the host's name and, without a
 *     directory, a random part
 * @param service the name under which the application is offered to the cluster while it is ready. The default is the
 *     application's name; empty for none
 * @param cluster the name of the cluster
 * @param profile timeouts for a kind of network
 * @param bind the address to listen on, such as 0.0.0.0:7946
 * @param advertise the address at which other members reach this node, if it differs
 * @param seeds members to join, HOST:PORT; a name stands for all its addresses
 * @param key 32 bytes in Base64, equal on all members; "grapevine keygen" makes one
 * @param inClearOnTheNetwork whether the node may run without a key on an address that others can reach
 * @param directory where the node stores its state for the next start
 * @param tags attributes of this node that all members see
 * @param forgetFailedAfter how long the cluster remembers a failed member; three days if not set
 * @param catchUpTimeout how long the application waits at most for the state of the others before it is ready
 * @param joinInTests whether the node uses its seeds and its port in tests with Spring Boot's test support, too
 */
@ConfigurationProperties("grapevine")
public record GrapevineProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String name,
        @DefaultValue("${spring.application.name:}") String service,
        @DefaultValue("default") String cluster,
        @DefaultValue("lan") Profile profile,
        @DefaultValue("127.0.0.1:0") String bind,
        @Nullable String advertise,
        @DefaultValue List<String> seeds,
        @Nullable String key,
        boolean inClearOnTheNetwork,
        @Nullable Path directory,
        @DefaultValue Map<String, String> tags,
        @Nullable Duration forgetFailedAfter,
        @DefaultValue("30s") Duration catchUpTimeout,
        boolean joinInTests) {}
