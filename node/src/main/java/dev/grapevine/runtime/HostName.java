package dev.grapevine.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * This machine's name, without a DNS lookup. {@code InetAddress.getLocalHost()} resolves the name, which in a container
 * often fails, and only after the resolver's timeouts.
 */
public final class HostName {
    private HostName() {}

    /** Returns the name; empty if the operating system does not tell it. */
    public static Optional<String> find() {
        return Optional.of(read().strip()).filter(name -> !name.isEmpty());
    }

    private static String read() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname"));
        } catch (IOException notLinux) {
            try (InputStream output = new ProcessBuilder("hostname").start().getInputStream()) {
                return new String(output.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                return System.getenv().getOrDefault("HOSTNAME", "");
            }
        }
    }
}
