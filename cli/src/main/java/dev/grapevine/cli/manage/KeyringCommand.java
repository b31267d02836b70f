package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.management.Key;
import dev.grapevine.management.KeysReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code grapevine keyring}. */
@Command(
        name = "keyring",
        description = "Rotate the encryption key of all nodes without downtime.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            KeyringCommand.ListKeys.class,
            KeyringCommand.Install.class,
            KeyringCommand.Use.class,
            KeyringCommand.Remove.class
        },
        footer = {
            "  # With a new key from \"grapevine keygen\" in the file new.key",
            "  grapevine keyring install new.key --key-file old.key",
            "  grapevine keyring use new.key --key-file old.key",
            "  grapevine keyring remove old.key --key-file new.key"
        })
public final class KeyringCommand {
    @Command(
            name = "list",
            description = "Show the fingerprints of the keys, and how many nodes have each.",
            modelTransformer = Output.WithoutReport.class,
            footer = {"  grapevine keyring list --addr 10.0.0.5:7946"})
    static final class ListKeys extends ManagementCommand {
        @Override
        public Integer call() throws IOException {
            KeysReport report = ask(new ManagementRequest.Keys());
            int members = report.members().size() + report.unreachable().size();
            List<List<String>> keyrings =
                    report.members().stream().map(KeysReport.MemberKeys::keys).toList();
            List<List<String>> rows = keyrings.stream()
                    .flatMap(List::stream)
                    .distinct()
                    .map(key -> List.of(
                            key,
                            keyrings.stream().filter(keys -> keys.contains(key)).count() + " of " + members,
                            keyrings.stream()
                                            .filter(keys -> keys.indexOf(key) == 0)
                                            .count() + " of " + members))
                    .toList();
            Page page = new Page("The keys of " + Numbers.count(members, "member"))
                    .table("Keys", List.of("fingerprint", "installed on", "primary on"), rows);
            for (List<String> row : rows) {
                List<String> lacking = report.members().stream()
                        .filter(member -> !member.keys().contains(row.getFirst()))
                        .map(KeysReport.MemberKeys::member)
                        .toList();
                if (!lacking.isEmpty()) page.text(row.getFirst() + " is missing on " + String.join(", ", lacking));
            }
            for (KeysReport.MemberKeys member : report.members())
                if (!member.persistent() && !member.initial().equals(member.keys()))
                    page.text(member.member() + " has no data directory, and restarts with its configured keys");
            return output.show(report, addUnreachable(page, report.unreachable()), true);
        }
    }

    /** One step of a rotation. */
    abstract static class Step extends WriteCommand {
        @Parameters(paramLabel = "KEY", description = "A file with the key, or the fingerprint of an installed one.")
        private String argument = "";

        private @Nullable Key key; // read once, since the file may be a pipe

        private boolean isFingerprint() {
            return Key.isFingerprint(argument) && !Files.exists(Path.of(argument));
        }

        final Key key() throws IOException {
            if (key != null) return key;
            if (isFingerprint()) throw output.usageError("install needs the key's file, not its fingerprint");
            if (argument.matches("[0-9a-fA-F]{64}|[\\w+/]{43}="))
                throw output.usageError("put the key into a file: other users can see arguments");
            List<byte[]> keys = new KeyOptions(Path.of(argument)).load(output);
            if (keys.size() > 1)
                throw output.usageError(argument + " has " + keys.size() + " keys: give a file with one");
            key = Key.of(keys.getFirst());
            return key;
        }

        final String fingerprint() throws IOException {
            return isFingerprint() ? argument : key().fingerprint();
        }
    }

    @Command(
            name = "install",
            description = "Add a key with which all nodes can decrypt.",
            footer = {"  grapevine keyring install new.key"})
    static final class Install extends Step {
        @Override
        ManagementRequest.Write request(Mode mode) throws IOException {
            return new ManagementRequest.InstallKey(key(), mode);
        }
    }

    @Command(
            name = "use",
            description = "Encrypt with an installed key.",
            footer = {"  grapevine keyring use new.key"})
    static final class Use extends Step {
        @Override
        ManagementRequest.Write request(Mode mode) throws IOException {
            return new ManagementRequest.UseKey(fingerprint(), mode);
        }
    }

    @Command(
            name = "remove",
            description = "Remove a key that is no longer used.",
            footer = {"  grapevine keyring remove 3fa85f64 --key-file new.key"})
    static final class Remove extends Step {
        @Override
        ManagementRequest.Write request(Mode mode) throws IOException {
            return new ManagementRequest.RemoveKey(fingerprint(), mode);
        }

        @Override
        void beforeWrite() throws IOException {
            String key = fingerprint();
            if (ask(new ManagementRequest.Keys()).members().stream()
                    .noneMatch(member -> member.keys().contains(key)))
                throw output.usageError("no member has the key " + key + ": see grapevine keyring list");
            target.dropKey(key, output);
        }
    }
}
