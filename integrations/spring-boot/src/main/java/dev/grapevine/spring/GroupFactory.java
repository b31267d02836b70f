package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.context.ApplicationContext;

/** Opens the application's group, and chooses its size where that can be done safely. */
record GroupFactory(Grapevine node, CoordinationProperties properties, ApplicationContext context) {
    private static final Logger LOG = LoggerFactory.getLogger(GroupFactory.class);
    private static final String EXPECTED_MEMBERS = CoordinationProperties.PREFIX + ".expected-members";

    /** A new ring first waits out a lease. With a shorter one, a slow build machine would lose its locks. */
    private static final RingOptions IN_TESTS = RingOptions.exclusive(1).withLeaseTime(Duration.ofSeconds(2));

    Coordination open() {
        return open(options(new PropertyGroup(CoordinationProperties.PREFIX, context)));
    }

    /** Opens a group for rate limits alone, if the settings allow no other. */
    Optional<Coordination> openWithoutQuorum() {
        boolean hasQuorum = isInTest()
                || properties.expectedMembers() != null
                || ExtensionHost.of(node).hasArbiter()
                || isOnDevelopersMachine();
        return hasQuorum ? Optional.empty() : Optional.of(open(RingOptions.DEFAULT));
    }

    private boolean isInTest() {
        return TestIsolation.applies(context.getBean(GrapevineProperties.class), context.getEnvironment());
    }

    private Coordination open(RingOptions options) {
        String name = Objects.requireNonNullElse(
                properties.group(), context.getEnvironment().getProperty("spring.application.name", "default"));
        PropertyGroup errors = new PropertyGroup(CoordinationProperties.PREFIX, context);
        return errors.naming("group", () -> Coordination.open(node, name, options));
    }

    private RingOptions options(PropertyGroup errors) {
        if (isInTest()) return IN_TESTS;
        RingOptions sized = errors.naming("expected-members", this::exclusive);
        RingOptions leased = errors.naming("lease-time", () -> sized.withLeaseTime(properties.leaseTime()));
        return errors.naming("grace-period", () -> leased.withGracePeriod(properties.gracePeriod()));
    }

    /** A guess that is too low gives a lock two holders, and with one that is too high no job ever runs. */
    private RingOptions exclusive() {
        if (properties.expectedMembers() != null) return RingOptions.exclusive(properties.expectedMembers());
        if (ExtensionHost.of(node).hasArbiter()) return RingOptions.exclusive();
        if (!isOnDevelopersMachine())
            throw new InvalidPropertyException(
                    EXPECTED_MEMBERS,
                    "jobs, locks and rate limits that fail closed need a majority of the instances: set this to their normal number, or set"
                            + " grapevine.arbiter.jdbc.enabled or grapevine.arbiter.kubernetes.enabled to run with any number");
        LOG.warn(
                "{} is on loopback and has no seeds, so it shares its jobs, locks and rate limits with nobody. For several"
                        + " instances, set grapevine.bind and grapevine.seeds. If there is only one, set {}=1",
                node.name(),
                EXPECTED_MEMBERS);
        return RingOptions.exclusive(1);
    }

    private boolean isOnDevelopersMachine() {
        CloudPlatform platform = CloudPlatform.getActive(context.getEnvironment());
        return node.address().isLoopback()
                && !ExtensionHost.of(node).hasSeeds()
                && (platform == null || platform == CloudPlatform.NONE);
    }
}
