package dev.grapevine.figures;

import dev.grapevine.agent.DashboardPicture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Writes the pictures in {@code docs/images} and the generated tables. Runs in this module's directory, as tests do. */
public final class Figures {
    private static final List<String> PARTS = List.of("tables", "plots", "dashboard");

    private Figures() {}

    /** Arguments: the parts to write (all). */
    public static void main(String[] arguments) throws Exception {
        List<String> parts = arguments.length == 0 ? PARTS : List.of(arguments);
        if (!PARTS.containsAll(parts)) {
            System.err.println("usage: scripts/figures [--measure] [" + String.join("] [", PARTS) + "]");
            System.exit(2);
        }
        Path root = Path.of("..");
        Path images = root.resolve("docs/images");
        if (parts.contains("tables"))
            for (Section section : new BenchmarkTables(root).sections())
                Files.writeString(section.page(), section.updatedPage());
        if (parts.contains("plots")) {
            RumorPicture.write(images.resolve("rumor.png"));
            GossipPlots.write(images);
        }
        if (parts.contains("dashboard")) DashboardPicture.write(images.resolve("dashboard.png"));
        System.out.println("written: " + String.join(", ", parts));
    }
}
