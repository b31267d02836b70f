package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.mock.env.MockEnvironment;

class NodeIdentityTest {
    private static final String BIND = "grapevine.bind=[::]:7946";

    private static NodeIdentity with(String... properties) {
        MockEnvironment environment = new MockEnvironment().withProperty("spring.application.name", "orders");
        TestPropertyValues.of(properties).applyTo(environment);
        return new NodeIdentity(
                Binder.get(environment).bindOrCreate("grapevine", GrapevineProperties.class),
                new NodeProperties(environment),
                environment);
    }

    @Test
    void aRestartInPlaceKeepsTheNameAndANewPodDoesNot() {
        assertThat(with(BIND).name()).isEqualTo(with(BIND).name());
        assertThat(with(BIND, "POD_NAME=x7k").name())
                .startsWith("orders-x7k-")
                .isEqualTo(with(BIND, "POD_NAME=x7k").name())
                .isNotEqualTo(with(BIND, "POD_NAME=p2q").name());
    }

    @Test
    void instancesOnOneHostDiffer() {
        assertThat(Stream.of("127.0.0.1", "127.0.0.2", "127.0.0.1:7947", "0.0.0.0:0", "0.0.0.0:0")
                        .map(address -> with("grapevine.bind=" + address).name()))
                .doesNotHaveDuplicates();
    }

    @Test
    void theLongestPodNamesFitAndDiffer() {
        String pod = "POD_NAME=" + "x".repeat(252);
        assertThat(with(BIND, pod + "a").name())
                .hasSizeLessThanOrEqualTo(128)
                .isNotEqualTo(with(BIND, pod + "b").name());
    }

    @Test
    void hostAndZoneComeFromTheDownwardApiUnlessTheyAreSet() {
        assertThat(with("NODE_NAME=m1", "NODE_ZONE=east").tags()).isEqualTo(Map.of("host", "m1", "zone", "east"));
        assertThat(with("NODE_ZONE=east", "grapevine.tags.zone=west").tags()).isEqualTo(Map.of("zone", "west"));
        assertThat(with("NODE_ZONE=").tags()).isEmpty();
    }
}
