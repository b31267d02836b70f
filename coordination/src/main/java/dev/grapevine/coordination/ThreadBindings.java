package dev.grapevine.coordination;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The leases and runs that a thread works under, each as a check that throws a {@link LeaseLostException}. */
final class ThreadBindings {
    private static final ThreadLocal<List<Runnable>> CHECKS = ThreadLocal.withInitial(CopyOnWriteArrayList::new);

    private ThreadBindings() {}

    /** @return any thread may close it */
    static Lease.Binding bind(List<Runnable> checks) {
        List<Runnable> own = CHECKS.get();
        Runnable all = () -> checks.forEach(Runnable::run);
        own.add(all);
        return () -> own.remove(all);
    }

    /** Returns the checks of this thread, also for work that it hands to another. */
    static List<Runnable> current() {
        return List.copyOf(CHECKS.get());
    }
}
