package dev.grapevine.cli.output;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** A progress bar on a terminal. Elsewhere it prints nothing, unless {@link #withLogLines} was called. Thread-safe. */
public final class Progress implements AutoCloseable {
    private static final int MAX_WIDTH = 78;
    private static final int REFRESH_MILLIS = 50;
    private static final int LOG_SECONDS = 2;

    private final Screen screen;
    private final String task;
    private final long total;
    private final AtomicLong completed = new AtomicLong();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final @Nullable ProgressBar bar;
    private volatile String note = "";

    Progress(Screen screen, String task, long total) {
        this.screen = screen;
        this.task = task;
        this.total = total;
        this.bar = screen.hasBar() && total > 0
                ? new ProgressBarBuilder()
                        .setTaskName(task)
                        .setInitialMax(total)
                        .setStyle(ProgressBarStyle.UNICODE_BLOCK)
                        .setUpdateIntervalMillis(REFRESH_MILLIS)
                        .setConsumer(
                                new DelegatingProgressBarConsumer(screen::bar, Math.min(MAX_WIDTH, Screen.width() - 1)))
                        .build()
                : null;
    }

    /** Prints a line on stderr every two seconds if that is no terminal, so that a log shows signs of life. */
    public Progress withLogLines() {
        if (bar == null) Thread.startVirtualThread(this::log);
        return this;
    }

    private void log() {
        try {
            while (!closed.await(LOG_SECONDS, TimeUnit.SECONDS))
                screen.errorLine(task + ": " + completed.get() + " of " + total + (note.isEmpty() ? "" : "; " + note));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sets the amount of completed work. */
    public void stepTo(long done) {
        completed.set(done);
        if (bar != null) bar.stepTo(done);
    }

    /** Counts one more completed step. */
    public void step() {
        completed.incrementAndGet();
        if (bar != null) bar.step();
    }

    /** Shows a message after the bar, or in the log lines. */
    public void note(String message) {
        note = message;
        if (bar != null) bar.setExtraMessage(" " + message);
    }

    /** Removes the bar. */
    @Override
    public void close() {
        closed.countDown();
        if (bar == null) return;
        bar.close();
        screen.bar("");
    }
}
