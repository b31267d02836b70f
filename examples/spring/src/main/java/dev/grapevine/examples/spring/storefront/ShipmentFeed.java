package dev.grapevine.examples.spring.storefront;

import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.jackson.JacksonCodec;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.config.annotation.AsyncSupportConfigurer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/**
 * Sends each shipment to the browsers that are connected to this instance, as server-sent events. A client that would miss an event
 * is disconnected instead. It then connects again, and reloads the orders.
 */
@RestController
class ShipmentFeed implements WebMvcConfigurer {
    static final int MAX_BACKLOG = 256;

    private static final Logger LOG = LoggerFactory.getLogger(ShipmentFeed.class);
    private static final Duration HEARTBEAT = Duration.ofSeconds(15);

    private final Sinks.Many<Order> shipments = Sinks.many().multicast().directBestEffort();
    private final Sinks.Many<Topic.Loss> losses = Sinks.many().multicast().directBestEffort();
    private final Sinks.Empty<Void> shutdown = Sinks.empty();

    ShipmentFeed(Grapevine node) {
        Topic<Order> topic = node.topic(Order.SHIPMENTS, JacksonCodec.of(Order.class));
        topic.onMessage(message -> shipments.tryEmitNext(message.value()));
        topic.onLost(losses::tryEmitNext);
    }

    /** Each client has a queue of its own, so a slow one holds up neither the others nor the topic. */
    @GetMapping(path = "/shipments", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
    Flux<ServerSentEvent<Order>> follow() {
        // Only a write reveals that a client has gone, and proxies close idle connections.
        Flux<ServerSentEvent<Order>> heartbeats = Flux.interval(Duration.ZERO, HEARTBEAT)
                .map(tick -> ServerSentEvent.<Order>builder().comment("").build());
        return shipments
                .asFlux()
                .map(order -> ServerSentEvent.builder(order).build())
                .mergeWith(heartbeats)
                .takeUntilOther(losses.asFlux())
                .takeUntilOther(shutdown.asMono())
                .onBackpressureBuffer(MAX_BACKLOG, event -> LOG.warn("disconnecting a client that is too slow"))
                .onErrorComplete();
    }

    /** The web server's graceful shutdown would wait for the open streams. */
    @EventListener(ContextClosedEvent.class)
    void disconnectAll() {
        shutdown.tryEmitEmpty();
    }

    /** Spring MVC's writes block, so a few slow clients would take all threads of a pool. */
    @Override
    public void configureAsyncSupport(AsyncSupportConfigurer async) {
        async.setTaskExecutor(new VirtualThreadTaskExecutor("feed-"));
    }
}
