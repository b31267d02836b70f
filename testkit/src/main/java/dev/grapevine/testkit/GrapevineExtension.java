package dev.grapevine.testkit;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/** The JUnit extension behind {@link GrapevineTest}. */
public final class GrapevineExtension extends SimulationExtension {
    /** Called by JUnit. */
    public GrapevineExtension() {}

    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return AnnotationSupport.isAnnotated(context.getTestMethod(), GrapevineTest.class);
    }

    @Override
    protected Runs runs(ExtensionContext context) {
        GrapevineTest test = annotation(context);
        return new Runs(test.nodes(), 1, test.firstSeed(), test.seeds());
    }

    @Override
    SimulatedCluster newCluster(Trial trial, ExtensionContext context) {
        return new SimulatedCluster(
                trial.nodes(),
                trial.seed(),
                SimulatedCluster.settings(annotation(context).profile()),
                trial.without());
    }

    @Override
    protected Fixture newFixture(SimulatedCluster cluster, ExtensionContext context) {
        return () -> {
            if (annotation(context).joined()) cluster.awaitJoined();
        };
    }

    private static GrapevineTest annotation(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getRequiredTestMethod(), GrapevineTest.class)
                .orElseThrow();
    }
}
