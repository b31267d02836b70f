/** A node as a bean of a Spring Boot application. Its settings are {@link dev.grapevine.spring.GrapevineProperties}. */
module dev.grapevine.spring {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires org.slf4j;
    requires spring.aop;
    requires spring.beans;
    requires transitive spring.boot;
    requires spring.boot.autoconfigure;
    requires transitive spring.context;
    requires transitive spring.core;
    requires static dev.grapevine.caffeine;
    requires static spring.context.support;
    requires static com.fasterxml.jackson.annotation;
    requires static dev.grapevine.jackson;
    requires static dev.grapevine.micrometer;
    requires static dev.grapevine.seeds;
    requires static spring.boot.actuator;
    requires static spring.boot.actuator.autoconfigure;
    requires static spring.boot.health;
    requires static spring.cloud.commons;
    requires static spring.cloud.loadbalancer;
    requires static reactor.core;
    requires static org.reactivestreams;

    exports dev.grapevine.spring;

    opens dev.grapevine.spring; // to Spring, which creates the beans
}
