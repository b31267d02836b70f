package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test method once per seed, each time with new instances of your Spring Boot application on a simulated cluster, and a new
 * database. The test begins when all are ready. Its parameters may be the {@link SimulatedApplication}, the {@link SimulatedCluster}
 * for time and faults, and the {@link #shared} objects. The first failing seed ends the test, and is reported with its timeline.
 * <pre>{@code
 * @SimulatedClusterTest
 * void aCouponIsRedeemedOnlyOnce(SimulatedApplication shop, SimulatedCluster cluster) {
 *     shop.run(0, Coupons.class, coupons -> coupons.redeem("ann")).join();
 *     cluster.crash(0);
 *     assertThat(shop.call(1, Coupons.class, coupons -> coupons.redeem("ann")).join()).isFalse();
 * }
 * }</pre>
 */
@Documented
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(SimulatedClusterExtension.class)
public @interface SimulatedClusterTest {
    /** The number of instances, {@code >= 1}. */
    int instances() default 3;

    /** The number of seeds, {@code >= 1}. Each starts all instances anew. */
    int seeds() default 3;

    /** The first seed; the rest are consecutive. */
    long firstSeed() default 1;

    /** The application's configuration. The default is the {@code @SpringBootApplication} in the test's package or above it. */
    Class<?>[] classes() default {};

    /** Properties as {@code key=value}, which override the application's own. */
    String[] properties() default {};

    /**
     * Classes that stand in for systems outside the application, such as a payment provider. Each run creates one object of each. It
     * is a primary bean in all instances, and outlives their crashes. Its constructor takes nothing, or the {@link SimulatedCluster}.
     */
    Class<?>[] shared() default {};
}
