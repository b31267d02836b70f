package dev.grapevine.spring;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.session.MapSession;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;
import org.springframework.session.SessionRepository;
import org.springframework.session.UuidSessionIdGenerator;
import org.springframework.session.config.annotation.web.http.SpringHttpSessionConfiguration;
import org.springframework.session.config.annotation.web.server.SpringWebSessionConfiguration;
import org.springframework.util.StringUtils;

/** Keeps Spring Session's sessions in the cluster. It gives way to any other store, so adding the starter logs nobody out. */
@AutoConfiguration(
        after = GrapevineAutoConfiguration.class,
        beforeName = {
            "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
            "org.springframework.boot.session.autoconfigure.SessionsEndpointAutoConfiguration",
            "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration",
            "org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration"
        })
@ConditionalOnClass(Session.class)
@ConditionalOnMissingClass({
    "org.springframework.session.data.redis.RedisSessionRepository",
    "org.springframework.session.jdbc.JdbcIndexedSessionRepository",
    "org.springframework.session.data.mongo.MongoIndexedSessionRepository",
    "org.springframework.session.hazelcast.HazelcastIndexedSessionRepository"
})
@ConditionalOnBean(Grapevine.class)
@ConditionalOnMissingBean({SessionRepository.class, ReactiveSessionRepository.class})
@ConditionalOnBooleanProperty(name = "grapevine.session.enabled", matchIfMissing = true)
@EnableConfigurationProperties(GrapevineSessionProperties.class)
class SessionStoreAutoConfiguration {
    private static final String CODEC_BEAN = "grapevineSessionCodec";

    @Bean
    @ConditionalOnMissingBean(name = CODEC_BEAN)
    Codec<Object> grapevineSessionCodec(GrapevineSessionProperties properties, ApplicationContext context) {
        return new AllowListCodec(properties.allowedClasses(), context.getClassLoader());
    }

    @Bean
    GrapevineSessionRepository sessionRepository(
            Grapevine node,
            GrapevineSessionProperties properties,
            @Qualifier(CODEC_BEAN) Codec<Object> codec,
            ObjectProvider<SessionIdGenerator> ids,
            ApplicationContext context) {
        Environment environment = context.getEnvironment();
        String namespace = Objects.requireNonNullElse(
                properties.namespace(), environment.getProperty("spring.application.name", "application"));
        try {
            return new GrapevineSessionRepository(
                    node,
                    namespace,
                    timeout(environment),
                    codec,
                    ids.getIfAvailable(UuidSessionIdGenerator::getInstance),
                    context);
        } catch (IllegalArgumentException e) {
            throw new InvalidPropertyException("grapevine.session.namespace", e);
        }
    }

    /** Spring Boot 3.5 and 4 bind these properties to different classes. A number counts seconds. */
    private static Duration timeout(Environment environment) {
        return Stream.of("spring.session.timeout", "server.servlet.session.timeout", "server.reactive.session.timeout")
                .map(environment::getProperty)
                .filter(StringUtils::hasText)
                .findFirst()
                .map(text -> DurationStyle.detectAndParse(text, ChronoUnit.SECONDS))
                .orElse(MapSession.DEFAULT_MAX_INACTIVE_INTERVAL);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @Import(SpringHttpSessionConfiguration.class)
    static class Servlet {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @Import(SpringWebSessionConfiguration.class)
    static class Reactive {
        @Bean
        ReactiveSessions reactiveSessionRepository(GrapevineSessionRepository sessions) {
            return new ReactiveSessions(sessions);
        }
    }
}
