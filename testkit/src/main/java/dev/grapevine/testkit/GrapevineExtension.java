package dev.grapevine.testkit;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit extension behind {@link GrapevineTest}: runs the test for each seed until one fails, then shrinks the
 * failure.
 */
public final class GrapevineExtension implements TestTemplateInvocationContextProvider {
    /** Called by JUnit. */
    public GrapevineExtension() {}

    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return AnnotationSupport.isAnnotated(context.getTestMethod(), GrapevineTest.class);
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        GrapevineTest test = annotation(context);
        if (test.nodes() < 1) throw new IllegalArgumentException("nodes must be at least 1: " + test.nodes());
        if (test.seeds() < 1) throw new IllegalArgumentException("seeds must be at least 1: " + test.seeds());
        Trial requested = Trial.fromProperties(test.nodes());
        if (requested != null) return Stream.of(new Invocation(test, requested, new AtomicBoolean()));
        AtomicBoolean failed = new AtomicBoolean();
        return Trial.seeds(test.firstSeed(), test.seeds())
                .takeWhile(seed -> !failed.get()) // stop at the first failing seed
                .mapToObj(seed -> new Invocation(test, new Trial(seed, test.nodes(), new TreeSet<>()), failed));
    }

    private static GrapevineTest annotation(ExtensionContext context) {
        return AnnotationSupport.findAnnotation(context.getRequiredTestMethod(), GrapevineTest.class)
                .orElseThrow();
    }

    /** The test invocation for one seed. */
    private static final class Invocation
            implements TestTemplateInvocationContext,
                    ParameterResolver,
                    TestExecutionExceptionHandler,
                    AfterTestExecutionCallback,
                    Shrinker.Runner {
        private final GrapevineTest test;
        private final AtomicBoolean failed;
        private Trial trial;
        private @Nullable SimulatedCluster cluster;
        private @Nullable ExtensionContext context;

        Invocation(GrapevineTest test, Trial trial, AtomicBoolean failed) {
            this.test = test;
            this.trial = trial;
            this.failed = failed;
        }

        @Override
        public String getDisplayName(int invocation) {
            return trial.properties(test.nodes());
        }

        @Override
        public List<Extension> getAdditionalExtensions() {
            return List.of(this);
        }

        @Override
        public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
            return parameter.getParameter().getType() == SimulatedCluster.class;
        }

        @Override
        public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
            SimulatedCluster created = new SimulatedCluster(
                    trial.nodes(), trial.seed(), SimulatedCluster.settings(test.profile()), trial.without());
            cluster = created;
            if (test.joined()) created.awaitJoined();
            return created;
        }

        @Override
        public void afterTestExecution(ExtensionContext context) {
            if (cluster != null) cluster.close();
        }

        @Override
        public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
            if (failure instanceof org.opentest4j.TestAbortedException) throw failure; // a failed assumption
            failed.set(true);
            this.context = context;
            Shrinker shrinking = new Shrinker(context.getRequiredTestClass(), trial, failure, faults(), this);
            if (System.getProperty(Trial.SEED) == null) shrinking.run();
            SeedFailure report = new SeedFailure(trial.seed(), message(shrinking), shrinking.failure());
            if (!shrinking.failure().equals(failure))
                report.addSuppressed(failure); // the original failure, before shrinking
            throw report;
        }

        private String message(Shrinker found) {
            Trial smallest = found.smallest();
            StringBuilder text =
                    new StringBuilder(String.valueOf(found.failure().getMessage()));
            text.append("\n  seed ")
                    .append(smallest.seed())
                    .append(", ")
                    .append(smallest.nodes())
                    .append(" nodes");
            if (smallest.nodes() != test.nodes())
                text.append(" (of ").append(test.nodes()).append(')');
            text.append(", ")
                    .append(found.faults().size() - smallest.without().size())
                    .append(" faults");
            if (!smallest.without().isEmpty())
                text.append(" (of ").append(found.faults().size()).append(')');
            if (found.attempts() > 0)
                text.append(", after ").append(found.attempts()).append(" shrink attempts");
            for (int i = 0; i < found.faults().size(); i++)
                if (!smallest.without().contains(i))
                    text.append("\n  ").append(found.faults().get(i));
            return text.append("\n  reproduce with: ")
                    .append(smallest.properties(test.nodes()))
                    .toString();
        }

        @Override
        public @Nullable Throwable run(Trial smaller) {
            ExtensionContext current = context;
            if (current == null) throw new IllegalStateException("nothing has failed yet");
            if (cluster != null) cluster.close();
            trial = smaller;
            cluster = null;
            Method method = current.getRequiredTestMethod();
            try {
                current.getExecutableInvoker().invoke(method, instance(current, method));
                return null;
            } catch (Throwable thrown) {
                if (thrown instanceof VirtualMachineError fatal) throw fatal;
                // The test needs more nodes, so this shrink attempt is invalid.
                for (Throwable cause = thrown; cause != null; cause = cause.getCause())
                    if (cause instanceof NoSuchNodeException) return null;
                return thrown;
            }
        }

        // Returns a new test instance where possible, so that fields do not carry over between runs.
        private static @Nullable Object instance(ExtensionContext current, Method method) {
            if (Modifier.isStatic(method.getModifiers())) return null;
            Class<?> type = current.getRequiredTestClass();
            boolean inner = type.isMemberClass() && !Modifier.isStatic(type.getModifiers());
            if (inner
                    || current.getTestInstanceLifecycle().orElse(null)
                            == org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS)
                return current.getRequiredTestInstance();
            return current.getExecutableInvoker().invoke(type.getDeclaredConstructors()[0]);
        }

        @Override
        public List<String> faults() {
            return cluster == null ? List.of() : cluster.faults();
        }
    }
}
