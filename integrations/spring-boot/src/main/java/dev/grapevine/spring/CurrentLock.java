package dev.grapevine.spring;

import dev.grapevine.coordination.Lease;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;

/** Gives a method with a {@link GrapevineLock}, and the code that it calls, the lease under which it runs. */
public final class CurrentLock {
    private static final ThreadLocal<Lease> INNERMOST = new ThreadLocal<>();

    private CurrentLock() {}

    /**
     * Returns the lease of the innermost such method on this thread, for its {@linkplain Lease#fencingToken fencing token}. Do not
     * release it.
     *
     * @throws IllegalStateException if this thread is in no such method, or has not called it through the bean's proxy
     */
    public static Lease lease() {
        Lease lease = INNERMOST.get();
        if (lease == null)
            throw new IllegalStateException(
                    "this thread is in no method with @GrapevineLock. The annotation has no effect on a call"
                            + " from within the same object, or with grapevine.enabled=false");
        return lease;
    }

    static @Nullable Object proceedUnder(Lease lease, MethodInvocation call) throws Throwable {
        Lease outer = INNERMOST.get();
        INNERMOST.set(lease);
        try {
            return call.proceed();
        } finally {
            if (outer == null) INNERMOST.remove();
            else INNERMOST.set(outer);
        }
    }
}
