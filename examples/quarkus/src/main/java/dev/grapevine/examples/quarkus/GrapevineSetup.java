package dev.grapevine.examples.quarkus;

import dev.grapevine.Grapevine;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.Startup;
import io.smallrye.config.ConfigMapping;
import jakarta.enterprise.event.Event;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.eclipse.microprofile.health.HealthCheck;
import org.eclipse.microprofile.health.HealthCheckResponse;
import org.eclipse.microprofile.health.Liveness;
import org.eclipse.microprofile.health.Readiness;

/** Makes the node a bean, closes it on shutdown, and connects the probes. */
@Singleton
public class GrapevineSetup {
    @ConfigMapping(prefix = "grapevine")
    public interface Settings {
        String name();

        String cluster();

        String bind();

        Map<String, String> tags();

        Optional<String> seeds();

        Optional<String> encryptionKey();

        Optional<Path> dataDirectory();
    }

    // Add listeners in a method with "@Observes Grapevine node", so that they miss nothing.
    // Make it static if its bean injects the node, which is still being produced.
    @Produces
    @Singleton
    @Startup
    Grapevine node(Settings settings, Event<Grapevine> starting) {
        Grapevine.Builder builder = Grapevine.builder(settings.name())
                .cluster(settings.cluster())
                .bind(settings.bind())
                .tags(settings.tags());
        settings.seeds().ifPresent(builder::seeds);
        settings.encryptionKey().ifPresent(builder::encryptionKey);
        settings.dataDirectory().ifPresent(builder::dataDirectory);
        return builder.start(starting::fire);
    }

    // Not @Disposes: running jobs and listeners still need their beans while the node leaves.
    void stop(@Observes ShutdownEvent event, Grapevine node) {
        node.close();
    }

    @Produces
    @Readiness
    HealthCheck ready(Grapevine node) {
        return () -> HealthCheckResponse.named("grapevine")
                .status(node.health().isReady())
                .build();
    }

    @Produces
    @Liveness
    HealthCheck live(Grapevine node) {
        return () -> HealthCheckResponse.named("grapevine")
                .status(node.health().isLive())
                .build();
    }
}
