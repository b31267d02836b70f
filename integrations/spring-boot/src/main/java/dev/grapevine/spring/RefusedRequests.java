package dev.grapevine.spring;

import java.time.Duration;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ExceptionHandler;

/** Answers a refused request in Spring MVC and in WebFlux. The application's own advice is registered earlier, so it comes first. */
@ControllerAdvice
final class RefusedRequests {
    @ExceptionHandler
    ResponseEntity<Void> onRefusal(CallRefusedException refusal) {
        return ResponseEntity.status(refusal.httpStatus())
                .header(HttpHeaders.RETRY_AFTER, retryAfterHeader(refusal.retryAfter()))
                .build();
    }

    /** Rounds up to seconds, so that a client which obeys does not come too early. */
    static String retryAfterHeader(Duration time) {
        return Long.toString(Math.max(1, time.plusSeconds(1).minusNanos(1).toSeconds()));
    }
}
