package dev.grapevine.system;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The unpacked distribution that the {@code package} phase of {@code cli} leaves in {@code cli/target/grapevine}. */
public final class Distribution {
    private Distribution() {}

    /** Returns the directory that contains {@code bin} and {@code lib}. */
    public static Path home() {
        Path home = Path.of("../cli/target/grapevine").toAbsolutePath().normalize();
        if (!Files.isDirectory(home)) throw new IllegalStateException(home + " is missing: run ./grapevine --version");
        return home;
    }

    /** Returns a mutable command line: the start script, followed by {@code args}. */
    public static List<String> command(String... args) {
        List<String> command = new ArrayList<>(List.of(args));
        command.addFirst(home().resolve("bin/grapevine").toString());
        return command;
    }

    /** Returns a builder for {@link #command} that uses the same Java as the test. */
    public static ProcessBuilder process(String... args) {
        ProcessBuilder builder = new ProcessBuilder(command(args));
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        return builder;
    }
}
