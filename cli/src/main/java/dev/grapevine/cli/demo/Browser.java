package dev.grapevine.cli.demo;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;

/** Opens a URL on the user's desktop. AWT could, but it needs GNOME's libraries on Linux. */
final class Browser {
    private Browser() {}

    /** Starts the program in {@code $BROWSER}, or else the system's default. The caller has printed the URL. */
    static void open(String url) {
        String system = System.getProperty("os.name");
        String program = System.getenv()
                .getOrDefault(
                        "BROWSER",
                        system.startsWith("Mac") ? "open" : system.startsWith("Windows") ? "explorer" : "xdg-open");
        try {
            new ProcessBuilder(program, url)
                    .redirectErrorStream(true)
                    .redirectOutput(Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            // This machine has no desktop.
        }
    }
}
