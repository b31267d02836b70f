package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.Serializable;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.dao.EmptyResultDataAccessException;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.security.authentication.BadCredentialsException;
import org.springframework.security.authentication.InternalAuthenticationServiceException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.web.authentication.WebAuthenticationDetails;
import org.springframework.security.web.csrf.DefaultCsrfToken;
import org.springframework.security.web.savedrequest.DefaultSavedRequest;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.validation.BeanPropertyBindingResult;
import org.springframework.validation.BindingResult;

class AllowListCodecTest {
    private static final AllowListCodec DEFAULT = new AllowListCodec(List.of(), null);
    private static final AtomicInteger CARTS_READ = new AtomicInteger();

    private record Cart(String item) implements Serializable {
        Cart {
            CARTS_READ.incrementAndGet();
        }
    }

    @Test
    void springSecurityAndTheJdksValuesNeedNoSetting() throws IOException {
        UserDetails user = User.withUsername("ann").password("x").roles("USER").build();
        MockHttpServletRequest request = new MockHttpServletRequest("GET", "/cart");
        UsernamePasswordAuthenticationToken login =
                UsernamePasswordAuthenticationToken.authenticated(user, null, user.getAuthorities());
        login.setDetails(new WebAuthenticationDetails(request));
        for (Object value : List.of(
                new SecurityContextImpl(login),
                Map.of("at", ZonedDateTime.parse("2027-01-01T00:00Z[Europe/London]"), "sum", new BigDecimal("1.5")),
                new ConcurrentHashMap<>(Map.of(Locale.UK, Set.of(new UUID(1, 2)))),
                new LinkedMultiValueMap<>(Map.of("a", List.of(1L))),
                new HashSet<>()))
            assertThat(DEFAULT.decode(DEFAULT.encode(value))).isEqualTo(value);
        for (Object value : List.of(
                new DefaultSavedRequest(request),
                new DefaultCsrfToken("h", "p", "t"),
                new BadCredentialsException("no"),
                new int[][] {{1}},
                Calendar.getInstance(),
                InetAddress.getLoopbackAddress(),
                formError())) assertThat(DEFAULT.decode(DEFAULT.encode(value))).hasSameClassAs(value);
    }

    @Test
    void aClassThatIsNotListedIsNeitherWrittenNorCreated() throws IOException {
        List<Cart> carts = List.of(new Cart("tea"));
        byte[] fromPeer = new AllowListCodec(List.of("dev.grapevine.**"), null).encode(carts);
        CARTS_READ.set(0);
        String advice = "add dev.grapevine.spring.AllowListCodecTest$Cart to grapevine.session.allowed-classes";
        assertThatIOException().isThrownBy(() -> DEFAULT.decode(fromPeer)).withMessage(advice);
        assertThatIOException().isThrownBy(() -> DEFAULT.encode(carts)).withMessage(advice);
        assertThat(CARTS_READ).hasValue(0);
        assertThat(new AllowListCodec(List.of(Cart.class.getName()), null).decode(fromPeer))
                .isEqualTo(carts);
    }

    private static BindingResult formError() {
        BindingResult result = new BeanPropertyBindingResult(new ArrayList<>(), "list");
        result.rejectValue("empty", "required");
        return result;
    }

    @Test
    void aLoginThatFailsInTheDatabaseCanBeStoredWithTheTextOfItsCause() throws IOException {
        var failure = new InternalAuthenticationServiceException("failed", new EmptyResultDataAccessException(1));
        assertThat((Throwable) DEFAULT.decode(DEFAULT.encode(failure)))
                .hasSameClassAs(failure)
                .cause()
                .hasMessageContaining("EmptyResultDataAccessException");
        assertThatIOException()
                .isThrownBy(() -> DEFAULT.encode(failure.getCause()))
                .withMessageContainingAll("NestedRuntimeException, ", "EmptyResultDataAccessException, ");
    }

    @Test
    void lengthsAndDepthAreCheckedBeforeAllocating() throws IOException {
        byte[] array = DEFAULT.encode(new long[1]);
        ByteBuffer.wrap(array).putInt(array.length - 12, 10_000);
        assertThatIOException().isThrownBy(() -> DEFAULT.decode(array)).withMessageContaining("longer than its bytes");
        Object nested =
                Stream.<Object>iterate("", List::of).skip(40).findFirst().orElseThrow();
        assertThatIOException().isThrownBy(() -> DEFAULT.encode(nested)).withMessageContaining("nested");
    }

    @Test
    void noPatternAllowsEverything() {
        for (String pattern : List.of("*", "**", "c*", "com.shop.*;*", "!com.shop.Cart", ""))
            assertThatThrownBy(() -> new AllowListCodec(List.of(pattern), null))
                    .hasMessageStartingWith("grapevine.session.allowed-classes: '" + pattern + "' is not like");
    }
}
