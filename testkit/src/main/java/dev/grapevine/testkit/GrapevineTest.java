package dev.grapevine.testkit;

import dev.grapevine.membership.Profile;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test method once per seed, each time with a new {@link SimulatedCluster} as its parameter. The first failing
 * seed ends the test. The failure is shrunk to fewer nodes and faults, and reported with the properties that reproduce
 * it, such as {@code -Dgrapevine.seed=17}. Shrinking calls the method again, so keep per-run state in local variables.
 * <pre>{@code
 * @GrapevineTest(nodes = 50, seeds = 100)
 * void everyNodeDetectsACrash(SimulatedCluster cluster) {
 *     cluster.crash(3);
 *     cluster.eventually("all know", Duration.ofSeconds(10), () -> cluster.up().stream()
 *             .allMatch(node -> node.member("node-3").orElseThrow().status() == Status.FAILED));
 * }
 * }</pre>
 */
@Documented
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(GrapevineExtension.class)
public @interface GrapevineTest {
    /** The cluster size, {@code >= 1}. */
    int nodes() default 5;

    /** The number of seeds, {@code >= 1}. */
    int seeds() default 20;

    /** The first seed; the rest are consecutive. */
    long firstSeed() default 1;

    /** The timing profile of the nodes. */
    Profile profile() default Profile.LAN;

    /** Whether to wait until all nodes have joined before the test starts. */
    boolean joined() default true;
}
