package dev.grapevine.testkit;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;

/**
 * Runs a test for each seed until one fails, then shrinks the failure. It is the base of {@link GrapevineExtension}, and of the
 * extensions for frameworks whose applications start their node themselves.
 */
public abstract class SimulationExtension implements TestTemplateInvocationContextProvider {
    /**
     * How often a test runs, and on how many nodes.
     *
     * @param nodes the cluster size, {@code >= 1}
     * @param minNodes the smallest cluster that shrinking tries
     * @param firstSeed the first seed; the rest are consecutive
     * @param seeds the number of seeds, {@code >= 1}
     */
    public record Runs(int nodes, int minNodes, long firstSeed, int seeds) {}

    /** What a test gets beside its cluster. Each run has a new one. */
    public interface Fixture {
        /** Prepares the cluster for the test, which fails if this throws. */
        void start();

        /** Returns the argument for a parameter that the extension {@linkplain #provides provides}. */
        default Object argument(Class<?> type) {
            throw new IllegalArgumentException("there is no " + type);
        }

        /** Called after the cluster has been closed, also if {@link #start} has failed. */
        default void close() {}
    }

    /** For subclasses. */
    protected SimulationExtension() {}

    /** Reads the test's annotation. */
    protected abstract Runs runs(ExtensionContext context);

    /** Returns whether the fixture has an argument for a parameter of this type. */
    protected boolean provides(Class<?> type, ExtensionContext context) {
        return false;
    }

    /** Creates the fixture of one run. The cluster has no nodes until the fixture calls {@link SimulatedCluster#launch}. */
    protected abstract Fixture newFixture(SimulatedCluster cluster, ExtensionContext context);

    SimulatedCluster newCluster(Trial trial, ExtensionContext context) {
        return SimulatedCluster.ofIdleHosts(trial);
    }

    @Override
    public final Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        Runs test = runs(context);
        if (test.nodes() < 1) throw new IllegalArgumentException("nodes must be at least 1: " + test.nodes());
        if (test.seeds() < 1) throw new IllegalArgumentException("seeds must be at least 1: " + test.seeds());
        Trial requested = Trial.fromProperties(test.nodes());
        if (requested != null) return Stream.of(new Invocation(test, requested, new AtomicBoolean()));
        AtomicBoolean failed = new AtomicBoolean();
        return Trial.seeds(test.firstSeed(), test.seeds())
                .takeWhile(seed -> !failed.get()) // stop at the first failing seed
                .mapToObj(seed -> new Invocation(test, new Trial(seed, test.nodes(), new TreeSet<>()), failed));
    }

    /** The test invocation for one seed. */
    private final class Invocation
            implements TestTemplateInvocationContext,
                    ParameterResolver,
                    TestExecutionExceptionHandler,
                    AfterEachCallback,
                    Shrinker.Runner {
        private final Runs test;
        private final AtomicBoolean failed;
        private Trial trial;
        private @Nullable SimulatedCluster cluster;
        private @Nullable Fixture fixture;
        private @Nullable ExtensionContext context;

        Invocation(Runs test, Trial trial, AtomicBoolean failed) {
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
            Class<?> type = parameter.getParameter().getType();
            return type == SimulatedCluster.class || provides(type, context);
        }

        @Override
        public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
            if (cluster == null || fixture == null) {
                cluster = newCluster(trial, context);
                fixture = newFixture(cluster, context);
                fixture.start();
            }
            Class<?> type = parameter.getParameter().getType();
            return type == SimulatedCluster.class ? cluster : fixture.argument(type);
        }

        /** Follows the test's {@code @AfterEach} methods, which may take the cluster as a parameter too. */
        @Override
        public void afterEach(ExtensionContext context) {
            close();
        }

        private void close() {
            try {
                if (cluster != null) cluster.close();
            } finally {
                if (fixture != null) fixture.close();
                cluster = null;
                fixture = null;
            }
        }

        @Override
        public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
            if (failure instanceof org.opentest4j.TestAbortedException) throw failure; // a failed assumption
            failed.set(true);
            this.context = context;
            Shrinker shrinking = new Shrinker(context.getRequiredTestClass(), trial, failure, this);
            if (System.getProperty(Trial.SEED) == null && (cluster == null || !cluster.isStuck()))
                shrinking.run(test.minNodes());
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
            for (String line : found.timeline()) text.append("\n  ").append(line);
            return text.append("\n  reproduce with: ")
                    .append(smallest.properties(test.nodes()))
                    .toString();
        }

        @Override
        public @Nullable Throwable run(Trial smaller) {
            ExtensionContext current = context;
            if (current == null) throw new IllegalStateException("nothing has failed yet");
            close();
            trial = smaller;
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

        @Override
        public List<String> timeline() {
            return cluster == null ? List.of() : cluster.timeline();
        }
    }
}
