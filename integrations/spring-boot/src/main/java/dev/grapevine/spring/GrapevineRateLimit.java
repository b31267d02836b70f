package dev.grapevine.spring;

import dev.grapevine.coordination.RateLimiter;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Takes permits from a {@link RateLimiter} before a method runs, and throws a {@link CallRefusedException} if there are too few.
 *
 * <pre>
 * &#64;GrapevineRateLimit(name = "logins", key = "#user")
 * public void logIn(String user, String password) { ... }
 * </pre>
 *
 * <p>The caller's thread waits for the decision, and then runs the method. A method that returns a {@code Mono} or a {@code Flux}
 * blocks no thread: each subscription takes permits and then calls the method, or fails with the exception. The limit is applied before
 * a {@link GrapevineLock} and a transaction.
 *
 * <p>As with {@code @Transactional}, only calls through the bean's proxy count, and not those from within the same object. All texts
 * may contain {@code ${placeholders}}. A mistake stops the application's start.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface GrapevineRateLimit {
    /** The name of a limit under {@code grapevine.coordination.rate-limits}, or of a {@link RateLimiter} bean. */
    String name();

    /**
     * A SpEL expression as in {@code @Cacheable}, such as {@code #request.remoteAddr}. Each of its values has a bucket of its own. A
     * call throws an {@link IllegalArgumentException} if the value is null, or has no {@code toString} of its own. By default all
     * calls share one bucket.
     */
    String key() default "";

    /** How many permits a call takes, from 1 to the limit's burst. */
    long permits() default 1;
}
