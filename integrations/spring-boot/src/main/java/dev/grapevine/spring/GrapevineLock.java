package dev.grapevine.spring;

import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a method under a {@link DistributedLock} of the application's group, on the caller's thread.
 *
 * <pre>
 * &#64;GrapevineLock(name = "account", key = "#id")
 * &#64;Transactional
 * public void close(String id) { ledger.close(id, CurrentLock.lease().fencingToken()); }
 * </pre>
 *
 * <p>The lock is taken before the method's transaction begins, and released after it has ended. If the caller has a transaction
 * open, the lock is held until that has ended. A thread that holds a lock through this annotation may enter it again.
 *
 * <p>A call that does not get the lock throws a {@link CallRefusedException}. If the lock is lost while the method runs, the thread is
 * not interrupted, but its transaction is rolled back, and the call throws a {@link LeaseLostException}.
 *
 * <p>As with {@code @Transactional}, only calls through the bean's proxy count, and not those from within the same object. The method
 * must have done its work when it returns, so it cannot return a reactive type, or a future unless it is {@code @Async}. All texts may
 * contain {@code ${placeholders}}. Times are written as {@code 30s} or {@code PT30S}; a bare number means milliseconds. A mistake
 * stops the application's start.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface GrapevineLock {
    /** The name of the lock. Methods with the same name and key exclude each other. */
    String name();

    /**
     * A SpEL expression as in {@code @Cacheable}, such as {@code #order.id}. Each of its values has a lock of its own, called {@code
     * NAME/VALUE}. If that is longer than 1024 bytes, the value's SHA-256 takes its place. A call throws an {@link
     * IllegalArgumentException} if the value is null, or has no {@code toString} of its own. By default all calls share one lock.
     */
    String key() default "";

    /** How long a call waits for the lock. With {@code 0} it does not wait for a holder, and up to a second for the group's answer. */
    String waitTime() default "10s";

    /** The time after which a holder {@linkplain Lease#expireAfter loses the lock}, like ShedLock's {@code lockAtMostFor}; by default none. */
    String timeout() default "";
}
