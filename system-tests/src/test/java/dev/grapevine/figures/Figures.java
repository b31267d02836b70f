package dev.grapevine.figures;

import dev.grapevine.agent.DashboardPicture;
import java.nio.file.Path;
import java.util.List;

/** Writes the pictures in {@code docs/images}. Runs in this module's directory, as tests do. */
public final class Figures {
    private static final List<String> PARTS = List.of("plots", "demo", "dashboard");

    private Figures() {}

    /** Arguments: the parts to write (all). */
    public static void main(String[] arguments) throws Exception {
        List<String> parts = arguments.length == 0 ? PARTS : List.of(arguments);
        if (!PARTS.containsAll(parts)) {
            System.err.println("usage: scripts/figures [" + String.join("] [", PARTS) + "]");
            System.exit(2);
        }
        Path images = Path.of("../docs/images");
        if (parts.contains("plots")) {
            RumorPicture.write(images.resolve("rumor.png"));
            GossipPlots.write(images);
        }
        if (parts.contains("demo")) DemoPicture.write(images.resolve("demo.png"));
        if (parts.contains("dashboard")) DashboardPicture.write(images);
        System.out.println("written: " + String.join(", ", parts));
    }
}
