package dev.grapevine.cli.output;

import me.tongfei.progressbar.DelegatingProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/** A progress bar on a terminal. Elsewhere it prints nothing. */
public final class Progress implements AutoCloseable {
    private static final int WIDEST = 78;
    private static final int REFRESH_MILLIS = 50;

    private final Screen screen;
    private final @Nullable ProgressBar bar;

    Progress(Screen screen, String task, long most) {
        this.screen = screen;
        this.bar = screen.hasBar() && most > 0
                ? new ProgressBarBuilder()
                        .setTaskName(task)
                        .setInitialMax(most)
                        .setStyle(ProgressBarStyle.UNICODE_BLOCK)
                        .setUpdateIntervalMillis(REFRESH_MILLIS)
                        .setConsumer(
                                new DelegatingProgressBarConsumer(screen::bar, Math.min(WIDEST, Screen.width() - 1)))
                        .build()
                : null;
    }

    /** Sets the amount of finished work. */
    public void at(long done) {
        if (bar != null) bar.stepTo(done);
    }

    /** Counts one more finished step. */
    public void step() {
        if (bar != null) bar.step();
    }

    /** Shows a remark behind the bar. */
    public void note(String remark) {
        if (bar != null) bar.setExtraMessage(" " + remark);
    }

    /** Removes the bar. */
    @Override
    public void close() {
        if (bar == null) return;
        bar.close();
        screen.bar("");
    }
}
