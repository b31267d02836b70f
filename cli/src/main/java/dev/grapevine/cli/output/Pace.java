package dev.grapevine.cli.output;

import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Option;

/** How often a command looks into a live cluster. */
public final class Pace {
    @Option(names = "--once", description = "Look once, and end.")
    private boolean once;

    @Option(names = "--times", paramLabel = "N", description = "End after N looks (default: at Ctrl-C).")
    private int times;

    @Option(
            names = "--every",
            paramLabel = "TIME",
            description = "Pause between two looks (default: 1s; for a tap 2s).")
    private Duration every;

    /** With this pause, unless the user names another. */
    public Pace(Duration every) {
        this.every = every;
    }

    /** One question and what follows from its answer. */
    public interface Step {
        void run() throws IOException, InterruptedException;
    }

    /** Waits between two looks. */
    public interface Pause {
        void await(Duration most) throws InterruptedException;
    }

    /** Whether there is only one look, which then leaves the terminal as it is. */
    public boolean isOnce() {
        return once || times == 1;
    }

    /** Looks as often as the user wants. */
    public void keep(Output output, Step look, Pause pause) throws IOException, InterruptedException {
        output.within("--times", times, 0, Integer.MAX_VALUE);
        if (every.isZero()) throw output.wrong("--every must be at least 1ms");
        look.run();
        for (long done = 1; !once && done != times; done++) {
            pause.await(every);
            look.run();
        }
    }
}
