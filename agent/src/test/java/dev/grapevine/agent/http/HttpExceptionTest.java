package dev.grapevine.agent.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HttpExceptionTest {
    private static final Map<RejectionReason, Integer> STATUSES = Map.of(
            RejectionReason.INVALID, 400,
            RejectionReason.LIMIT_EXCEEDED, 400,
            RejectionReason.UNKNOWN_MEMBER, 404,
            RejectionReason.CONFLICT, 409,
            RejectionReason.EXPIRED, 410,
            RejectionReason.STORAGE, 500,
            RejectionReason.UNSUPPORTED, 501,
            RejectionReason.CLOSED, 503,
            RejectionReason.OVERLOADED, 503,
            RejectionReason.UNAVAILABLE, 503);

    @ParameterizedTest
    @EnumSource(RejectionReason.class)
    void eachReasonHasItsStatus(RejectionReason reason) {
        assertThat(HttpException.statusOf(new RejectedException(reason, "rejected")))
                .isEqualTo(STATUSES.get(reason));
    }
}
