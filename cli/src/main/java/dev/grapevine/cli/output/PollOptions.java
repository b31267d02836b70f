package dev.grapevine.cli.output;

import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The options that control how often a command polls a live cluster. */
public final class PollOptions {
    @Option(names = "--once", description = "Poll once and exit.")
    private boolean once;

    @Option(names = "--count", paramLabel = "N", description = "Exit after N polls (default: run until Ctrl-C).")
    private int count;

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            description = "Time between polls (default: 1s; 2s for inspect).")
    private Duration interval;

    /** Uses this interval unless {@code --interval} is given. */
    public PollOptions(Duration interval) {
        this.interval = interval;
    }

    /** One poll, including the handling of its result. */
    public interface Poll {
        void run() throws IOException, InterruptedException;
    }

    /** Waits between two polls. */
    public interface Sleeper {
        void await(Duration timeout) throws InterruptedException;
    }

    /** Returns whether there is only one poll, in which case the screen is not cleared. */
    public boolean isOnce() {
        return once || count == 1;
    }

    /** Polls until the count is reached, or indefinitely. */
    public void repeat(Output output, Poll poll, Sleeper sleeper) throws IOException, InterruptedException {
        output.checkRange("--count", count, 0, Integer.MAX_VALUE);
        if (interval.isZero()) throw output.usageError("--interval must be at least 1ms");
        poll.run();
        for (long polls = 1; !once && polls != count; polls++) {
            sleeper.await(interval);
            poll.run();
        }
    }
}
