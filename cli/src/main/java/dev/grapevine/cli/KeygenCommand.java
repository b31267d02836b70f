package dev.grapevine.cli;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code grapevine keygen}. */
@Command(
        name = "keygen",
        description = "Generate an encryption key for a cluster: 32 random bytes in Base64.",
        footer = "  export GRAPEVINE_KEY=$(grapevine keygen)")
final class KeygenCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        spec.commandLine().getOut().println(Base64.getEncoder().encodeToString(key));
        return ExitCode.OK;
    }
}
