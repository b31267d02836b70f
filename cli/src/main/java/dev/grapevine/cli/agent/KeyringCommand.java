package dev.grapevine.cli.agent;

import dev.grapevine.agent.keyring.Key;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine keyring}: rotates the encryption key on all agents, through the HTTP API of one. */
@Command(
        name = "keyring",
        description = "Rotate the encryption key of all agents without downtime.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            KeyringCommand.ListKeys.class,
            KeyringCommand.Install.class,
            KeyringCommand.Use.class,
            KeyringCommand.Remove.class
        },
        footer = {
            "  # With a new key from \"grapevine keygen\" in the file new.key",
            "  grapevine keyring install new.key",
            "  grapevine keyring use new.key",
            "  grapevine keyring remove old.key"
        })
public final class KeyringCommand {
    @Command(
            name = "list",
            description = "Show the fingerprints of the keys, and how many members have each.",
            mixinStandardHelpOptions = true,
            modelTransformer = Output.WithoutReport.class,
            footer = "  grapevine keyring list")
    static final class ListKeys implements Callable<Integer> {
        @Mixin
        private KeyringClient client = new KeyringClient();

        @Mixin
        private Output output = new Output();

        @Override
        public Integer call() throws IOException, InterruptedException {
            return client.list(output).print(output);
        }
    }

    /** One step of a rotation. */
    abstract static class Step implements Callable<Integer> {
        private final String method;

        @Parameters(paramLabel = "KEY", description = "A file with the key, or the fingerprint of an installed one.")
        private String key = "";

        @Option(
                names = "--force",
                description = "Go on without members that have failed, do not respond or are not agents.")
        private boolean force;

        @Mixin
        private KeyringClient client = new KeyringClient();

        @Mixin
        private Output output = new Output();

        Step(String method) {
            this.method = method;
        }

        @Override
        public Integer call() throws IOException, InterruptedException {
            return client.change(method, key(), force, output).print(output);
        }

        private String key() throws IOException, InterruptedException {
            if (Key.isFingerprint(key) && !Files.exists(Path.of(key))) {
                if (this instanceof Install)
                    throw output.usageError("install needs the key's file, not its fingerprint");
                if (client.list(output).keys().containsKey(key)) return key;
                throw output.usageError("no agent has the key " + key + ": see grapevine keyring list");
            }
            if (key.matches("[0-9a-fA-F]{64}|[\\w+/]{43}="))
                throw output.usageError("put the key into a file: other users can see arguments");
            List<byte[]> keys = new KeyOptions(Path.of(key)).load(output);
            if (keys.size() > 1) throw output.usageError(key + " has " + keys.size() + " keys: give a file with one");
            Key parsed = Key.parse(Base64.getEncoder().encodeToString(keys.getFirst()));
            return this instanceof Install ? parsed.base64() : parsed.fingerprint();
        }
    }

    @Command(
            name = "install",
            description = "Add a key with which all agents can decrypt.",
            mixinStandardHelpOptions = true,
            modelTransformer = Output.WithoutReport.class,
            footer = "  grapevine keyring install new.key")
    static final class Install extends Step {
        Install() {
            super("POST");
        }
    }

    @Command(
            name = "use",
            description = "Encrypt with an installed key.",
            mixinStandardHelpOptions = true,
            modelTransformer = Output.WithoutReport.class,
            footer = "  grapevine keyring use new.key")
    static final class Use extends Step {
        Use() {
            super("PUT");
        }
    }

    @Command(
            name = "remove",
            description = "Remove a key that is no longer used.",
            mixinStandardHelpOptions = true,
            modelTransformer = Output.WithoutReport.class,
            footer = "  grapevine keyring remove 3fa85f64")
    static final class Remove extends Step {
        Remove() {
            super("DELETE");
        }
    }
}
