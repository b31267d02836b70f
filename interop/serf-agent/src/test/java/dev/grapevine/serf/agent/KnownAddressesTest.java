package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class KnownAddressesTest {
    @Test
    void discoveryGoesOnAfterThousandsOfMembersHaveComeAndGone() {
        KnownAddresses known = new KnownAddresses(2);
        for (int poll = 0; poll < 2 * KnownAddresses.MAX_SIZE; poll++) {
            assertThat(known.onResponse("10.0.0.1:7946", poll))
                    .as("the member that stays is joined once")
                    .isEqualTo(poll == 0);
            assertThat(known.onResponse("10.0.0.2:" + (10_000 + poll), poll))
                    .as("the newcomer of poll %d is joined", poll)
                    .isTrue();
            known.expire(poll);
        }
    }
}
