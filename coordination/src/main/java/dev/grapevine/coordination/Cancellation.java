package dev.grapevine.coordination;

import dev.grapevine.runtime.Driver;
import org.jspecify.annotations.Nullable;

/** Interrupts a thread while it runs the application's code, and not afterwards. Thread-safe. */
final class Cancellation {
    private final Driver driver;
    private @Nullable Thread thread; // guarded by this
    private boolean isCancelled; // guarded by this

    Cancellation(Driver driver) {
        this.driver = driver;
    }

    /** Returns whether this thread may start the code. It must then call {@link #exit}. */
    synchronized boolean enter() {
        if (!isCancelled) thread = Thread.currentThread();
        return !isCancelled;
    }

    synchronized void exit() {
        thread = null;
        Thread.interrupted();
    }

    /** Like {@link #exit}, for a thread of the application: an interrupt from elsewhere stays. */
    synchronized void exitBorrowedThread() {
        if (isCancelled && Thread.currentThread().equals(thread)) Thread.interrupted();
        thread = null;
    }

    synchronized void cancel() {
        if (!isCancelled && thread != null) driver.interrupt(thread);
        isCancelled = true;
    }

    synchronized boolean isCancelled() {
        return isCancelled;
    }
}
