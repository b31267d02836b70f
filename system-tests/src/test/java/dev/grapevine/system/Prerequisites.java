package dev.grapevine.system;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Skips a test whose external program is missing, or fails it in CI ({@code CI=true}), where a skip would go unnoticed. */
public final class Prerequisites {
    private Prerequisites() {}

    /** Requires an executable, given by name or absolute path; {@code hint} says how to install it. */
    public static void requireProgram(String program, String hint) {
        require(isInstalled(program), program + " is not installed (" + hint + ")");
    }

    /** Returns the path of a program from conda-forge, which {@code scripts/conda-program} installs if it is missing. */
    public static String condaProgram(String name) throws IOException, InterruptedException {
        Process script = new ProcessBuilder("../scripts/conda-program", name)
                .redirectErrorStream(true)
                .start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        require(script.waitFor() == 0, output);
        return output.lines().toList().getLast();
    }

    public static void require(boolean available, String message) {
        if (!available && "true".equals(System.getenv("CI"))) throw new AssertionError(message);
        assumeTrue(available, message);
    }

    public static boolean isInstalled(String program) {
        return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory).resolve(program)));
    }
}
