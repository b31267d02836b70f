package dev.grapevine.serf.agent;

import dev.grapevine.core.Address;
import dev.grapevine.internal.GoDuration;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** {@code serf agent}: runs an agent until it leaves, fails or is stopped. */
final class AgentCommand implements AutoCloseable {
    private static final long GRACE_SECONDS = 3;

    /** The events that the main thread waits for. */
    private enum Trigger {
        INT("interrupt"),
        TERM("terminated"),
        HUP("hangup"),
        RETRIES_EXHAUSTED(""),
        SHUT_DOWN(""),
        LEFT(""),
        LEAVE_FAILED("");

        private final String signal;

        Trigger(String signal) {
            this.signal = signal;
        }
    }

    private final Invocation call;
    private final Ui ui;
    private final AgentLog log;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("serf-timer").daemon(true).factory());
    private final LinkedBlockingQueue<Trigger> triggers = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> stopRequested = new CompletableFuture<>(); // completes on SIGINT and SIGTERM
    private AgentConfig config;

    private AgentCommand(Invocation call, AgentConfig config, Ui ui) throws UserError {
        this.call = call;
        this.config = config;
        this.ui = ui;
        this.log = new AgentLog(InstantSource.system(), ui, level(config));
        timer.setRemoveOnCancelPolicy(true);
    }

    /** Runs the agent. {@code onSignal} installs the handler of a signal such as INT. */
    static int run(Invocation call, BiConsumer<String, Runnable> onSignal) {
        Ui ui = Ui.agent(call.out());
        AgentConfig config = configuration(call, ui);
        if (config == null) return Invocation.FAILURE;
        try (AgentCommand command = new AgentCommand(call, config, ui)) {
            return command.run(onSignal);
        } catch (UserError e) {
            ui.error(e.reason());
            return Invocation.FAILURE;
        }
    }

    /** Reads the configuration, at startup and on reload. Prints the error and returns null if it is invalid. */
    private static @Nullable AgentConfig configuration(Invocation call, Ui ui) {
        GoFlags flags = AgentConfig.flags();
        if (!call.parse(flags, ui)) return null;
        try {
            return AgentConfig.read(flags).validate(ui);
        } catch (UserError e) {
            ui.error(e.reason());
            return null;
        }
    }

    private static LogLevel level(AgentConfig config) throws UserError {
        String name = config.string("log_level");
        LogLevel level = LogLevel.parse(name);
        if (level != null) return level;
        throw new UserError("Invalid log level: " + name.toUpperCase(Locale.ROOT)
                + ". Valid log levels are: [TRACE DEBUG INFO WARN ERR]");
    }

    @SuppressWarnings("try") // some resources are only opened in order to be closed
    private int run(BiConsumer<String, Runnable> onSignal) throws UserError {
        // Install the signal handlers first. A signal during startup takes effect afterwards.
        for (Trigger trigger : List.of(Trigger.INT, Trigger.TERM, Trigger.HUP))
            onSignal.accept(trigger.name(), () -> {
                triggers.add(trigger);
                if (trigger != Trigger.HUP) stopRequested.complete(null);
            });
        try (Syslog syslog = Syslog.open(config, log);
                ScriptRunner scripts = new ScriptRunner(log, timer, config)) {
            AgentFactory start = new AgentFactory(config, ui, log);
            AgentFactory.ValidatedSettings prepared = start.validate();
            ui.output("Starting Serf agent...");
            try (SerfAgent agent = start.start(prepared, scripts);
                    AgentMetrics metrics = AgentMetrics.start(config, agent, timer);
                    RpcServer rpc = rpc(agent)) {
                scripts.start(agent);
                ui.output("Starting Serf agent RPC...");
                onSignal.accept("USR1", () -> logStats(agent));
                try (MdnsDiscovery discovery = MdnsDiscovery.start(config, agent)) {
                    printBanner(prepared, agent);
                    join(agent);
                    ui.info("");
                    ui.output("Log data will now stream in as it occurs:\n");
                    log.openGate();
                    agent.shutdown().thenRun(() -> triggers.add(Trigger.SHUT_DOWN));
                    retryJoin(agent);
                    return serve(agent, scripts);
                }
            }
        }
    }

    private RpcServer rpc(SerfAgent agent) throws UserError {
        String errorPrefix = "Error starting RPC listener: ";
        InetSocketAddress address = HostPort.parse(config.string("rpc_addr"), errorPrefix + "listen tcp: ");
        try {
            return new RpcServer(address, agent, config.string("rpc_auth"), timer).start();
        } catch (IOException e) {
            throw new UserError(errorPrefix + "cannot listen on " + HostPort.format(address) + ": " + e.getMessage());
        }
    }

    private void printBanner(AgentFactory.ValidatedSettings prepared, SerfAgent agent) {
        ui.output("Serf agent running!");
        ui.info("                  Node name: '" + config.string("node_name") + "'");
        ui.info("                  Bind addr: '" + prepared.bind() + "'");
        Address advertise = prepared.advertise();
        if (advertise != null) ui.info("Advertise addr: '" + advertise + "'");
        ui.info("                   RPC addr: '" + config.string("rpc_addr") + "'");
        ui.info("                  Encrypted: " + agent.node().stats().encrypted());
        ui.info("                   Snapshot: " + config.has("snapshot_path"));
        ui.info("                    Profile: " + config.string("profile"));
        ui.info("Message Compression Enabled: " + config.compression());
        if (config.has("discover")) ui.info("               mDNS cluster: " + config.string("discover"));
    }

    /** Joins the configured members. An unreachable member takes ten seconds to time out; a signal ends the wait. */
    private void join(SerfAgent agent) throws UserError {
        List<String> targets = config.strings("start_join");
        if (targets.isEmpty()) return;
        boolean replay = config.isEnabled("replay_on_join");
        ui.output("Joining cluster...(replay: " + replay + ")");
        CompletableFuture<Integer> reached = new CompletableFuture<>();
        Thread.ofVirtual().name("start-join").start(() -> {
            try {
                reached.complete(agent.join(targets, replay));
            } catch (UserError e) {
                reached.completeExceptionally(e);
            }
        });
        try {
            CompletableFuture.anyOf(reached, stopRequested).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof UserError cause) throw cause;
            throw e;
        }
        if (reached.isDone()) ui.info("Join completed. Synced with " + reached.join() + " initial agents");
    }

    private void logStats(SerfAgent agent) {
        agent.stats()
                .forEach((group, stats) ->
                        stats.forEach((name, value) -> log.info("agent: " + group + "." + name + " = " + value)));
    }

    private void retryJoin(SerfAgent agent) {
        List<String> targets = config.strings("retry_join");
        if (targets.isEmpty()) return;
        boolean replay = config.isEnabled("replay_on_join");
        long retryNanos = config.number("retry_interval");
        long maxAttempts = config.number("retry_max_attempts");
        Thread.ofVirtual().name("retry-join").start(() -> {
            for (long attempt = 1; !agent.shutdown().isDone(); attempt++) {
                agent.log().info("agent: Joining cluster...(replay: " + replay + ")");
                try {
                    int reached = agent.join(targets, replay);
                    agent.log().info("agent: Join completed. Synced with " + reached + " initial agents");
                    return;
                } catch (UserError e) {
                    if (maxAttempts > 0 && attempt > maxAttempts) {
                        agent.log().error("agent: maximum retry join attempts made, exiting");
                        triggers.add(Trigger.RETRIES_EXHAUSTED);
                        return;
                    }
                    agent.log()
                            .warn("agent: Join failed: " + e.reason() + ", retrying in "
                                    + GoDuration.format(retryNanos));
                }
                try {
                    TimeUnit.NANOSECONDS.sleep(retryNanos);
                } catch (InterruptedException e) {
                    return;
                }
            }
        });
    }

    /** Handles signals until the agent stops, and returns the exit code. */
    private int serve(SerfAgent agent, ScriptRunner scripts) {
        try {
            while (true) {
                Trigger trigger = triggers.take();
                if (trigger == Trigger.RETRIES_EXHAUSTED) return Invocation.FAILURE;
                if (trigger == Trigger.SHUT_DOWN) return Invocation.SUCCESS;
                ui.output("Caught signal: " + trigger.signal);
                if (trigger == Trigger.HUP) {
                    reload(agent, scripts);
                    continue;
                }
                boolean graceful = trigger == Trigger.INT
                        ? !config.isEnabled("skip_leave_on_interrupt")
                        : config.isEnabled("leave_on_terminate");
                return graceful ? leave(agent) : Invocation.FAILURE;
            }
        } catch (InterruptedException e) {
            return Invocation.FAILURE;
        }
    }

    private int leave(SerfAgent agent) throws InterruptedException {
        ui.output("Gracefully shutting down agent...");
        triggers.clear();
        Thread.startVirtualThread(() -> {
            try {
                agent.leave();
                triggers.add(Trigger.LEFT);
            } catch (UserError e) {
                ui.error("Error: " + e.reason());
                triggers.add(Trigger.LEAVE_FAILED);
            }
        });
        // A second signal or the end of the grace period stops the agent immediately.
        Trigger first = triggers.poll(GRACE_SECONDS, TimeUnit.SECONDS);
        return first == Trigger.LEFT ? Invocation.SUCCESS : Invocation.FAILURE;
    }

    private void reload(SerfAgent agent, ScriptRunner scripts) {
        ui.output("Reloading configuration...");
        AgentConfig reloaded = configuration(call, ui);
        if (reloaded == null) {
            ui.error("Failed to reload configs");
            return;
        }
        try {
            log.level(level(reloaded));
        } catch (UserError e) {
            ui.error(e.reason());
            reloaded.set("log_level", config.string("log_level"));
        }
        config = reloaded;
        scripts.configure(reloaded);
        // A tags file holds tags set at runtime, which the configuration must not overwrite.
        if (reloaded.has("tags_file")) return;
        try {
            agent.setTags(reloaded.tags());
        } catch (UserError e) {
            ui.error("Failed to update tags: " + e.reason());
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
