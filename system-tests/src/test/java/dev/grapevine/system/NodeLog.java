package dev.grapevine.system;

import dev.grapevine.Grapevine;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Captures the log of the nodes in this process, which the tests otherwise suppress. */
public final class NodeLog implements AutoCloseable {
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final PrintStream stderr = System.err;
    private final int level;

    public NodeLog(Level lowest) {
        level = swapLevel(lowest.toInt());
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    }

    /** slf4j-simple has no method for this. */
    private static int swapLevel(int level) {
        Logger logger = LoggerFactory.getLogger(Grapevine.class);
        try {
            Field field = logger.getClass().getDeclaredField("currentLogLevel");
            field.setAccessible(true);
            int before = field.getInt(logger);
            field.setInt(logger, level);
            return before;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    public String text() {
        return log.toString(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        swapLevel(level);
        System.setErr(stderr);
    }
}
