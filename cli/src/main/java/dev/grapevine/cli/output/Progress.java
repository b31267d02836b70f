package dev.grapevine.cli.output;

import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** A progress bar on a terminal. Prints nothing elsewhere. */
public final class Progress implements AutoCloseable {
    private static final int MAX_WIDTH = 78;
    private static final int REFRESH_MILLIS = 50;

    private final Screen screen;
    private final @Nullable ProgressBar bar;

    Progress(Screen screen, String task, long total) {
        this.screen = screen;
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

    /** Sets the amount of completed work. */
    public void stepTo(long done) {
        if (bar != null) bar.stepTo(done);
    }

    /** Counts one more completed step. */
    public void step() {
        if (bar != null) bar.step();
    }

    /** Shows a message after the bar. */
    public void note(String message) {
        if (bar != null) bar.setExtraMessage(" " + message);
    }

    /** Removes the bar. */
    @Override
    public void close() {
        if (bar == null) return;
        bar.close();
        screen.bar("");
    }
}
