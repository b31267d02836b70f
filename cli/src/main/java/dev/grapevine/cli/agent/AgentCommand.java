package dev.grapevine.cli.agent;

import dev.grapevine.agent.Agent;
import dev.grapevine.agent.Settings;
import dev.grapevine.cli.ExitCode;
import dev.grapevine.cli.output.Keys;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** {@code grapevine agent}. It is described without annotations, since reading them took a third of its start. */
public final class AgentCommand implements Callable<Integer> {
    public static final String NAME = "agent";

    /** The settings that have an option of their own, by that option. */
    private static final Map<String, String> SETTINGS = Map.of(
            "--name", "name",
            "--cluster", "cluster",
            "--bind", "bind",
            "--join", "join",
            "--http", "http.address",
            "--dns", "dns.address");

    private final CommandSpec spec = CommandSpec.wrapWithoutInspection(this);

    private AgentCommand() {}

    /** The command and its options. */
    public static CommandSpec spec() {
        CommandSpec spec = new AgentCommand().spec;
        Output.options().forEach(spec::addOption);
        spec.usageMessage()
                .description("Run a member for this host: services and their health, over HTTP and DNS like Consul.")
                .footer(
                        "  # Alone on this computer, to try it",
                        "  ./grapevine agent",
                        "  # In a cluster",
                        "  ./grapevine agent --bind 10.0.0.5 --join 10.0.0.4 --config /etc/grapevine.conf",
                        "  # Register a service, and find it",
                        "  curl -X PUT -d '{\"Name\":\"web\",\"Port\":8080}' localhost:8500/v1/agent/service/register",
                        "  dig @127.0.0.1 -p 8600 web.service.grapevine SRV");
        return spec.addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("Show this help message and exit.")
                        .build())
                .addOption(OptionSpec.builder("-V", "--version")
                        .versionHelp(true)
                        .description("Print version information and exit.")
                        .build())
                .addOption(text("--name", "NAME", "Unique in the cluster (default: this host's name)."))
                .addOption(text("--cluster", "NAME", "The cluster's name (default: default)."))
                .addOption(text("--key-file", "FILE", Keys.HELP))
                .addOption(text(
                        "--bind", "ADDRESS[:PORT]", "Where other members reach this one (default: 127.0.0.1:7946)."))
                .addOption(OptionSpec.builder("--join")
                        .type(List.class)
                        .auxiliaryTypes(String.class)
                        .paramLabel("HOST[:PORT],...")
                        .splitRegex(",")
                        .hideParamSyntax(true)
                        .description("Members to join. Their port is that of --bind unless you name it.")
                        .build())
                .addOption(text("--http", "ADDRESS:PORT", "Where programs ask by HTTP (default: 127.0.0.1:8500)."))
                .addOption(text("--dns", "ADDRESS:PORT", "Where programs ask by DNS (default: 127.0.0.1:8600)."))
                .addOption(OptionSpec.builder("--config")
                        .type(Path.class)
                        .paramLabel("FILE")
                        .description("A file with settings, in HOCON or JSON.")
                        .build())
                .addOption(OptionSpec.builder("--print-config")
                        .description("Show every setting and where its value comes from, and end.")
                        .build());
    }

    private static OptionSpec text(String name, String label, String description) {
        return OptionSpec.builder(name)
                .type(String.class)
                .paramLabel(label)
                .description(description)
                .build();
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        ParseResult given = spec.commandLine().getParseResult();
        Output output = new Output(given);
        Map<String, Object> options = new HashMap<>();
        SETTINGS.forEach((option, setting) -> {
            if (given.hasMatchedOption(option)) options.put(setting, given.matchedOptionValue(option, ""));
        });
        String keyFile = given.matchedOptionValue("--key-file", null);
        if (keyFile != null)
            options.put(
                    "key",
                    Base64.getEncoder()
                            .encodeToString(
                                    new Keys(Path.of(keyFile)).all(output).getFirst()));
        Path config = given.matchedOptionValue("--config", null);
        Supplier<Settings> sources = () -> Settings.of(options, config, System.getenv());
        Settings settings = output.checked(sources);
        if (given.hasMatchedOption("--print-config")) {
            Map<String, Settings.Source> all = settings.sources();
            List<List<String>> rows = all.entrySet().stream()
                    .map(each -> List.of(
                            each.getKey(),
                            String.valueOf(each.getValue().value()),
                            each.getValue().from()))
                    .toList();
            Page page = new Page("The settings of the agent");
            return output.show(all, page.table("Settings", List.of("name", "value", "from"), rows), true);
        }
        Agent agent = output.checked(() -> Agent.start(settings));
        AgentProcess.serve(agent, settings, sources, output);
        return ExitCode.DONE;
    }
}
