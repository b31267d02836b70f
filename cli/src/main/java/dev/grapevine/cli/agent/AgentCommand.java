package dev.grapevine.cli.agent;

import dev.grapevine.agent.Agent;
import dev.grapevine.agent.JoinSetting;
import dev.grapevine.agent.Settings;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.CertificateOptions;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Logging;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.runtime.Signals;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code grapevine agent}: runs the daemon until the process is terminated. SIGHUP reloads its settings. */
@Command(
        name = "agent",
        description = "Run this host's agent: service discovery and health checks, with Consul's HTTP API and DNS.",
        modelTransformer = SettingOptions.class,
        footer = {
            "  # Standalone, to try it out",
            "  grapevine agent",
            "  # In a cluster",
            "  grapevine agent --bind 10.0.0.5 --join 10.0.0.4 --config /etc/grapevine.conf",
            "  # Register a service, and look it up",
            "  curl -X PUT -d '{\"Name\":\"web\",\"Port\":8080}' localhost:8500/v1/agent/service/register",
            "  dig @127.0.0.1 -p 8600 web.service.grapevine SRV"
        })
public final class AgentCommand extends ReportingCommand {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--name", paramLabel = "NAME", description = "Unique in the cluster (default: the host name).")
    private @Nullable String name;

    @Option(
            names = "--key-file",
            paramLabel = "FILE",
            description =
                    "A file with the cluster's key; keys on further lines only decrypt (default: the variable GRAPEVINE_KEY).")
    private @Nullable Path keyFile;

    @Mixin
    private CertificateOptions certificates = new CertificateOptions();

    @Option(
            names = "--join",
            paramLabel = "HOST[:PORT],...",
            hideParamSyntax = true,
            description =
                    "Seeds to join. The port defaults to that of --bind. Or a provider: 'provider=k8s label_selector=app=NAME',"
                            + " 'provider=srv service=NAME domain=DOMAIN'.")
    private @Nullable List<String> seeds;

    @Option(names = "--http", paramLabel = "ADDRESS:PORT", description = "The HTTP address (default: 127.0.0.1:8500).")
    private @Nullable String httpAddress;

    @Option(names = "--dns", paramLabel = "ADDRESS:PORT", description = "The DNS address (default: 127.0.0.1:8600).")
    private @Nullable String dnsAddress;

    @Option(names = "--config", paramLabel = "FILE", description = "A configuration file, in HOCON or JSON.")
    private @Nullable Path configFile;

    @Option(names = "--log-level", paramLabel = "LEVEL", description = "error, warn, info (default) or debug.")
    private @Nullable String logLevel;

    @Option(
            names = "--log-format",
            paramLabel = "text|json",
            description = "How the log on stderr is written (default: text).")
    private @Nullable String logFormat;

    @Option(
            names = "--config-dir",
            paramLabel = "DIR",
            description = "A directory with Consul's JSON files of services and checks. Repeatable.")
    private @Nullable List<String> configDirectories;

    @Option(names = "--print-config", description = "Print every setting with its value and source, and exit.")
    private boolean printConfig;

    @Override
    public Integer call() throws IOException, InterruptedException {
        Map<String, Object> overrides = overrides();
        Supplier<Settings> loader = () -> Settings.of(overrides, configFile, System.getenv());
        Settings settings = output.validated(loader::get);
        if (printConfig) return print(settings);

        Consumer<Settings> configureLog = current -> Logging.forAgent(current.logLevel(), current.logFormat());
        configureLog.accept(settings);
        Agent agent = output.validated(() -> Agent.start(settings, loader));
        agent.onReload(configureLog);
        Runtime.getRuntime().addShutdownHook(new Thread(agent::close));
        Signals.on("HUP", () -> reload(agent));
        output.print(agent.addresses(), new Page(agent.addresses().summary()));
        agent.awaitTermination();
        return ExitCode.OK;
    }

    /** Returns the settings given on the command line, by their name in the configuration file. */
    private Map<String, Object> overrides() throws IOException {
        Map<String, Object> overrides = new HashMap<>();
        if (name != null) overrides.put("name", name);
        SettingOptions.addTo(overrides, spec);
        certificates.addTo(overrides);
        if (seeds != null)
            overrides.put(
                    "join",
                    seeds.stream()
                            .flatMap(text -> JoinSetting.split(text).stream())
                            .toList());
        if (httpAddress != null) overrides.put("http.address", httpAddress);
        if (dnsAddress != null) overrides.put("dns.address", dnsAddress);
        if (logLevel != null) overrides.put("log.level", logLevel);
        if (logFormat != null) overrides.put("log.format", logFormat);
        if (configDirectories != null) overrides.put("config-dir", configDirectories);
        if (keyFile != null)
            overrides.put(
                    "key",
                    new KeyOptions(keyFile)
                            .load(output).stream()
                                    .map(Base64.getEncoder()::encodeToString)
                                    .collect(Collectors.joining(",")));
        return overrides;
    }

    private int print(Settings settings) {
        Map<String, Settings.Source> sources = settings.sources();
        List<List<String>> rows = sources.entrySet().stream()
                .map(entry -> List.of(
                        entry.getKey(),
                        String.valueOf(entry.getValue().value()),
                        entry.getValue().from()))
                .toList();
        output.print(sources, new Page("Agent settings").table("Settings", List.of("name", "value", "from"), rows));
        return ExitCode.OK;
    }

    private static void reload(Agent agent) {
        try {
            agent.reload();
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(Agent.class)
                    .error("reload failed, keeping the previous configuration: {}", e.getMessage());
        }
    }
}
