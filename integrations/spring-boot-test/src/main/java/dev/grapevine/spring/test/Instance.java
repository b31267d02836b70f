package dev.grapevine.spring.test;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.spring.SimulatedHost;
import dev.grapevine.testkit.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.test.context.support.TestPropertySourceUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.ThrowingFunction;

/** One process of the application, from its start to its crash or exit. */
final class Instance implements SimulatedHost {
    private static final boolean HAS_MVC =
            ClassUtils.isPresent("org.springframework.web.servlet.DispatcherServlet", Instance.class.getClassLoader());

    /** What would start real threads or register with the JVM, and what nobody wants to read once per instance and seed. */
    private static final List<String> FIXED_PROPERTIES = List.of(
            "spring.threads.virtual.enabled=false",
            "spring.main.keep-alive=false",
            "spring.main.register-shutdown-hook=false",
            "spring.jmx.enabled=false",
            "spring.main.banner-mode=off",
            "spring.main.log-startup-info=false");

    private final Site site;
    private final SimulatedProcess process;
    private final Set<CompletableFuture<?>> calls = new LinkedHashSet<>();
    private final CompletableFuture<Boolean> startedOrDown = new CompletableFuture<>();
    private final CompletableFuture<Boolean> down = new CompletableFuture<>();
    private @Nullable ConfigurableApplicationContext context;
    private @Nullable Grapevine node;
    private boolean isStopping;
    private boolean isDrained;

    Instance(Site site, SimulatedProcess process) {
        this.site = site;
        this.process = process;
    }

    /** The main method. */
    void run(List<String> properties) {
        process.onExit(this::onExit);
        SpringApplication application = new SpringApplication(site.sources.toArray(Class<?>[]::new));
        application.setWebApplicationType(HAS_MVC ? WebApplicationType.SERVLET : WebApplicationType.NONE);
        application.setApplicationContextFactory(type -> type == WebApplicationType.SERVLET
                ? MockServer.newContext()
                : new AnnotationConfigApplicationContext());
        application.addInitializers(this::initialize);
        List<String> inlined = new ArrayList<>(properties);
        inlined.addAll(FIXED_PROPERTIES);
        application.addListeners(new TestProperties(
                TestPropertySourceUtils.convertInlinedPropertiesToMap(inlined.toArray(String[]::new))));
        application.run();
        if (node == null)
            throw new IllegalStateException(
                    "the starter has not started a node. A simulated test needs grapevine.enabled, and"
                            + " a GrapevineCustomizer in place of a Grapevine bean of your own");
        site.cluster.note(nodeName() + " has started");
        startedOrDown.complete(true);
    }

    private void initialize(ConfigurableApplicationContext created) {
        context = created;
        created.getBeanFactory().registerSingleton("grapevineSimulatedHost", this);
        created.getBeanFactory().registerSingleton("grapevineSimulatedDrain", new Drain());
        new StandIns(site, process, this::hasStarted).install(created);
    }

    private void onExit() {
        startedOrDown.complete(false);
        down.complete(true);
        for (CompletableFuture<?> call : List.copyOf(calls))
            call.completeExceptionally(new IllegalStateException(nodeName() + " has ended during the call"));
    }

    @Override
    public String nodeName() {
        if (node != null) return node.name();
        return Objects.requireNonNull(context).getEnvironment().getProperty("spring.application.name", "application")
                + "-" + process.index();
    }

    @Override
    public Arbiter arbiter() {
        return site.arbiter;
    }

    @Override
    public Grapevine start(Grapevine.Builder builder) {
        node = process.startNode(builder);
        return node;
    }

    boolean isDown() {
        return down.isDone();
    }

    private boolean hasStarted() {
        return startedOrDown.getNow(false);
    }

    boolean isReady() {
        return hasStarted()
                && !isDown()
                && !isStopping
                && context().getBean(ApplicationAvailability.class).getReadinessState()
                        == ReadinessState.ACCEPTING_TRAFFIC;
    }

    ConfigurableApplicationContext context() {
        if (isDown()) throw new IllegalStateException(nodeName() + " is down");
        if (!hasStarted()) throw new IllegalStateException(nodeName() + " is still starting: call awaitReady()");
        return Objects.requireNonNull(context);
    }

    /** Runs code on a thread of this process. */
    <T extends @Nullable Object> CompletableFuture<T> submit(
            String description, ThrowingFunction<ConfigurableApplicationContext, T> code) {
        CompletableFuture<T> result = Objects.requireNonNull(node).newFuture();
        ConfigurableApplicationContext running;
        try {
            running = context();
            if (isDrained) throw new IllegalStateException(nodeName() + " is shutting down");
        } catch (IllegalStateException refused) {
            result.completeExceptionally(refused);
            return result;
        }
        calls.add(result);
        process.after(Duration.ZERO, () -> {
            site.cluster.note(nodeName() + " begins " + description);
            try {
                T value = code.applyWithException(running);
                site.cluster.note(nodeName() + " ends " + description);
                result.complete(value);
            } catch (Exception e) {
                site.cluster.note(nodeName() + " fails " + description + ": " + e);
                result.completeExceptionally(e);
            } finally {
                calls.remove(result);
            }
        });
        return result;
    }

    /** Like Spring Boot's shutdown hook, this waits for the end of the start. */
    void stop() {
        if (!site.cluster.await(startedOrDown)) return;
        if (!isStopping)
            process.after(Duration.ZERO, () -> {
                Objects.requireNonNull(context).close();
                site.cluster.note(nodeName() + " has exited");
                process.exit();
            });
        isStopping = true;
        site.cluster.await(down);
    }

    /** Like a web server's graceful shutdown, and in its phase: it takes no more calls, and lets the running ones end. */
    private final class Drain implements SmartLifecycle {
        private boolean isRunning;

        @Override
        public void start() {
            isRunning = true;
            isDrained = false;
        }

        @Override
        public void stop() {
            isRunning = false;
            isDrained = true;
            LifecycleProperties lifecycle = Objects.requireNonNull(context).getBean(LifecycleProperties.class);
            site.cluster.runUntil(calls::isEmpty, lifecycle.getTimeoutPerShutdownPhase());
        }

        @Override
        public boolean isRunning() {
            return isRunning;
        }

        @Override
        public int getPhase() {
            return DEFAULT_PHASE - 1024;
        }
    }

    /** Ends the real threads that beans may have. The run is over, so nothing that they do on the way can change it. */
    void dispose() {
        if (context != null && context.isActive() && process.hasExited())
            context.getBeanFactory().destroySingletons();
    }
}
