package dev.grapevine.agent.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HttpExceptionTest {
    private static final Map<RejectionReason, Integer> STATUSES = Map.ofEntries(
            Map.entry(RejectionReason.TOO_LARGE, 400),
            Map.entry(RejectionReason.INVALID, 400),
            Map.entry(RejectionReason.LIMIT_EXCEEDED, 400),
            Map.entry(RejectionReason.UNKNOWN_MEMBER, 404),
            Map.entry(RejectionReason.CONFLICT, 409),
            Map.entry(RejectionReason.EXPIRED, 410),
            Map.entry(RejectionReason.STORAGE, 500),
            Map.entry(RejectionReason.UNSUPPORTED, 501),
            Map.entry(RejectionReason.CLOSED, 503),
            Map.entry(RejectionReason.OVERLOADED, 503),
            Map.entry(RejectionReason.UNAVAILABLE, 503));

    @ParameterizedTest
    @EnumSource(RejectionReason.class)
    void eachReasonHasItsStatus(RejectionReason reason) {
        assertThat(HttpException.statusOf(new RejectedException(reason, "rejected")))
                .isEqualTo(STATUSES.get(reason));
    }
}
