package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.SimulationExtension;
import java.util.List;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.test.context.AnnotatedClassFinder;

/** The JUnit extension behind {@link SimulatedClusterTest}. */
final class SimulatedClusterExtension extends SimulationExtension {
    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return AnnotationSupport.isAnnotated(context.getTestMethod(), SimulatedClusterTest.class);
    }

    /** Shrinking keeps all instances: with fewer than the application expects, a test would fail for another reason. */
    @Override
    protected Runs runs(ExtensionContext context) {
        SimulatedClusterTest test = annotation(context);
        if (test.instances() < 1)
            throw new IllegalArgumentException("instances must be at least 1: " + test.instances());
        return new Runs(test.instances(), test.instances(), test.firstSeed(), test.seeds());
    }

    @Override
    protected boolean provides(Class<?> type, ExtensionContext context) {
        return type == SimulatedApplication.class
                || List.of(annotation(context).shared()).contains(type);
    }

    @Override
    protected Fixture newFixture(SimulatedCluster cluster, ExtensionContext context) {
        SimulatedClusterTest test = annotation(context);
        Site site = new Site(cluster, test, sources(test, context.getRequiredTestClass()));
        SimulatedApplication application = new SimulatedApplication(site);
        return new Fixture() {
            @Override
            public void start() {
                application.launch();
            }

            @Override
            public Object argument(Class<?> type) {
                return type == SimulatedApplication.class ? application : site.shared(type);
            }

            @Override
            public void close() {
                application.dispose();
            }
        };
    }

    private static List<Class<?>> sources(SimulatedClusterTest test, Class<?> testClass) {
        if (test.classes().length > 0) return List.of(test.classes());
        Class<?> found = new AnnotatedClassFinder(SpringBootConfiguration.class).findFromClass(testClass);
        if (found == null)
            throw new IllegalStateException("there is no @SpringBootApplication in the package of "
                    + testClass.getName() + " or above it: name it in @SimulatedClusterTest(classes = ...)");
        return List.of(found);
    }

    private static SimulatedClusterTest annotation(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getRequiredTestMethod(), SimulatedClusterTest.class)
                .orElseThrow();
    }
}
