package dev.grapevine.serf.agent;

import dev.grapevine.core.Address;
import dev.grapevine.core.GoDuration;
import dev.grapevine.runtime.Signals;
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
import org.jspecify.annotations.Nullable;

/** {@code serf agent}: starts an agent, and runs it until it leaves, fails, or is stopped. */
final class AgentCommand implements AutoCloseable {
    private static final long GRACE_SECONDS = 3;
    private static final long MEMORY_SECONDS = 20;
    private static final long GARBAGE_BYTES = 32 << 20;

    /** The reasons to wake the main thread. */
    private enum Wake {
        INT("interrupt"),
        TERM("terminated"),
        HUP("hangup"),
        RETRIES_USED_UP(""),
        SHUT_DOWN(""),
        LEFT(""),
        LEAVE_FAILED("");

        private final String signal;

        Wake(String signal) {
            this.signal = signal;
        }
    }

    private final ClientCall call;
    private final Ui ui;
    private final AgentLog log;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("serf-timer").daemon(true).factory());
    private final LinkedBlockingQueue<Wake> wakes = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> ending = new CompletableFuture<>(); // completes on SIGINT and SIGTERM
    private AgentConfig config;

    private long liveBytes; // after the last collection that we requested
    private boolean collected;

    private AgentCommand(ClientCall call, AgentConfig config, Ui ui) throws UserError {
        this.call = call;
        this.config = config;
        this.ui = ui;
        this.log = new AgentLog(InstantSource.system(), ui, level(config));
        timer.setRemoveOnCancelPolicy(true);
        timer.scheduleWithFixedDelay(this::giveMemoryBack, MEMORY_SECONDS, MEMORY_SECONDS, TimeUnit.SECONDS);
    }

    static int run(ClientCall call) {
        Ui ui = Ui.agent(call.out());
        AgentConfig config = configuration(call, ui);
        if (config == null) return ClientCall.FAILED;
        try (AgentCommand command = new AgentCommand(call, config, ui)) {
            return command.run();
        } catch (UserError wrong) {
            ui.error(wrong.why());
            return ClientCall.FAILED;
        }
    }

    /** The configuration; null, after printing why, if it is wrong. Called again to reload. */
    private static @Nullable AgentConfig configuration(ClientCall call, Ui ui) {
        GoFlags flags;
        try {
            flags = AgentConfig.flags(call.args);
        } catch (UserError wrong) {
            if (!wrong.why().isEmpty()) call.complain(wrong.why());
            ui.output(call.command.usage());
            return null;
        }
        try {
            return AgentConfig.read(flags).checked(ui);
        } catch (UserError wrong) {
            ui.error(wrong.why());
            return null;
        }
    }

    /** Frees memory. A large state, or a hostile one, leaves much garbage, which an idle JVM would keep for ever. */
    private void giveMemoryBack() {
        boolean grown = usedBytes() > 2 * liveBytes + GARBAGE_BYTES;
        if (grown || collected) { // twice, because more garbage may have come since
            System.gc();
            liveBytes = usedBytes();
        }
        collected = grown;
    }

    private static long usedBytes() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static LogLevel level(AgentConfig config) throws UserError {
        String name = config.text("log_level");
        LogLevel level = LogLevel.named(name);
        if (level != null) return level;
        throw new UserError("Invalid log level: " + name.toUpperCase(Locale.ROOT)
                + ". Valid log levels are: [TRACE DEBUG INFO WARN ERR]");
    }

    @SuppressWarnings("try") // what is opened here need only be closed again
    private int run() throws UserError {
        // From here on the agent handles signals. One that comes during the start takes effect after it.
        for (Wake wake : List.of(Wake.INT, Wake.TERM, Wake.HUP))
            Signals.on(wake.name(), () -> {
                wakes.add(wake);
                if (wake != Wake.HUP) ending.complete(null);
            });
        try (Syslog syslog = Syslog.open(config, log);
                ScriptRunner scripts = new ScriptRunner(log, timer, config)) {
            AgentStart start = new AgentStart(config, ui, log);
            AgentStart.Prepared prepared = start.prepare();
            ui.output("Starting Serf agent...");
            try (SerfAgent agent = start.start(prepared, scripts);
                    AgentMetrics metrics = AgentMetrics.start(config, agent, timer);
                    RpcServer rpc = rpc(agent)) {
                scripts.start(agent);
                ui.output("Starting Serf agent RPC...");
                Signals.on("USR1", () -> logFigures(agent));
                try (Discovery discovery = Discovery.start(config, agent)) {
                    greet(prepared, agent);
                    join(agent);
                    ui.info("");
                    ui.output("Log data will now stream in as it occurs:\n");
                    log.openGate();
                    agent.shutdown().thenRun(() -> wakes.add(Wake.SHUT_DOWN));
                    retryJoin(agent);
                    return serve(agent, scripts);
                }
            }
        }
    }

    private RpcServer rpc(SerfAgent agent) throws UserError {
        try {
            InetSocketAddress at = HostPort.parse(config.text("rpc_addr"), "listen tcp: ");
            try {
                return new RpcServer(at, agent, config.text("rpc_auth"), timer).start();
            } catch (IOException taken) {
                String why = String.valueOf(taken.getMessage());
                if (why.contains("in use")) why = "address already in use";
                if (why.contains("Cannot assign")) why = "cannot assign requested address";
                throw new UserError("listen tcp " + HostPort.text(at) + ": bind: " + why);
            }
        } catch (UserError wrong) {
            throw new UserError("Error starting RPC listener: " + wrong.why());
        }
    }

    private void greet(AgentStart.Prepared prepared, SerfAgent agent) {
        ui.output("Serf agent running!");
        ui.info("                  Node name: '" + config.text("node_name") + "'");
        ui.info("                  Bind addr: '" + prepared.bind() + "'");
        Address advertise = prepared.advertise();
        if (advertise != null) ui.info("Advertise addr: '" + advertise + "'");
        ui.info("                   RPC addr: '" + config.text("rpc_addr") + "'");
        ui.info("                  Encrypted: " + agent.node().stats().encrypted());
        ui.info("                   Snapshot: " + config.has("snapshot_path"));
        ui.info("                    Profile: " + config.text("profile"));
        ui.info("Message Compression Enabled: " + config.compression());
        if (config.has("discover")) ui.info("               mDNS cluster: " + config.text("discover"));
    }

    /** Joins the configured members. A member that does not answer takes ten seconds, but a signal ends the wait. */
    private void join(SerfAgent agent) throws UserError {
        List<String> targets = config.texts("start_join");
        if (targets.isEmpty()) return;
        boolean replay = config.isOn("replay_on_join");
        ui.output("Joining cluster...(replay: " + replay + ")");
        CompletableFuture<Integer> reached = new CompletableFuture<>();
        Thread.ofVirtual().name("start-join").start(() -> {
            try {
                reached.complete(agent.join(targets, replay));
            } catch (UserError failed) {
                reached.completeExceptionally(failed);
            }
        });
        try {
            CompletableFuture.anyOf(reached, ending).join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof UserError known) throw known;
            throw failed;
        }
        if (reached.isDone()) ui.info("Join completed. Synced with " + reached.join() + " initial agents");
    }

    private void logFigures(SerfAgent agent) {
        agent.stats()
                .forEach((group, figures) ->
                        figures.forEach((name, value) -> log.info("agent: " + group + "." + name + " = " + value)));
    }

    private void retryJoin(SerfAgent agent) {
        List<String> targets = config.texts("retry_join");
        if (targets.isEmpty()) return;
        boolean replay = config.isOn("replay_on_join");
        long pause = config.number("retry_interval");
        long most = config.number("retry_max_attempts");
        Thread.ofVirtual().name("retry-join").start(() -> {
            for (long attempt = 1; !agent.shutdown().isDone(); attempt++) {
                agent.log().info("agent: Joining cluster...(replay: " + replay + ")");
                try {
                    int reached = agent.join(targets, replay);
                    agent.log().info("agent: Join completed. Synced with " + reached + " initial agents");
                    return;
                } catch (UserError failed) {
                    if (most > 0 && attempt > most) {
                        agent.log().error("agent: maximum retry join attempts made, exiting");
                        wakes.add(Wake.RETRIES_USED_UP);
                        return;
                    }
                    agent.log()
                            .warn("agent: Join failed: " + failed.why() + ", retrying in " + GoDuration.format(pause));
                }
                try {
                    TimeUnit.NANOSECONDS.sleep(pause);
                } catch (InterruptedException stop) {
                    return;
                }
            }
        });
    }

    /** Waits for the end of the agent; returns the exit code. */
    private int serve(SerfAgent agent, ScriptRunner scripts) {
        try {
            while (true) {
                Wake wake = wakes.take();
                if (wake == Wake.RETRIES_USED_UP) return ClientCall.FAILED;
                if (wake == Wake.SHUT_DOWN) return ClientCall.DONE;
                ui.output("Caught signal: " + wake.signal);
                if (wake == Wake.HUP) {
                    reload(agent, scripts);
                    continue;
                }
                boolean graceful =
                        wake == Wake.INT ? !config.isOn("skip_leave_on_interrupt") : config.isOn("leave_on_terminate");
                return graceful ? leave(agent) : ClientCall.FAILED;
            }
        } catch (InterruptedException stop) {
            return ClientCall.FAILED;
        }
    }

    private int leave(SerfAgent agent) throws InterruptedException {
        ui.output("Gracefully shutting down agent...");
        wakes.clear();
        Thread.startVirtualThread(() -> {
            try {
                agent.leave();
                wakes.add(Wake.LEFT);
            } catch (UserError failed) {
                ui.error("Error: " + failed.why());
                wakes.add(Wake.LEAVE_FAILED);
            }
        });
        // A second signal, or the end of the grace period, ends the agent at once.
        Wake first = wakes.poll(GRACE_SECONDS, TimeUnit.SECONDS);
        return first == Wake.LEFT ? ClientCall.DONE : ClientCall.FAILED;
    }

    private void reload(SerfAgent agent, ScriptRunner scripts) {
        ui.output("Reloading configuration...");
        AgentConfig fresh = configuration(call, ui);
        if (fresh == null) {
            ui.error("Failed to reload configs");
            return;
        }
        try {
            log.level(level(fresh));
        } catch (UserError unknown) {
            ui.error(unknown.why());
            fresh.set("log_level", config.text("log_level"));
        }
        config = fresh;
        scripts.configure(fresh);
        // A tags file holds tags that were set at run time, and the configuration must not undo them.
        if (fresh.has("tags_file")) return;
        try {
            agent.setTags(fresh.tags());
        } catch (UserError failed) {
            ui.error("Failed to update tags: " + failed.why());
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
