package dev.grapevine.examples.quarkus;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.jackson.JacksonCodec;
import io.quarkus.logging.Log;
import jakarta.enterprise.event.Observes;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.NotFoundException;
import jakarta.ws.rs.PUT;
import jakarta.ws.rs.Path;
import java.time.Duration;

/** Shopping carts that every instance can serve. */
@Path("/carts/{id}")
public class Carts {
    public record Cart(String item, int count) {}

    private final LwwMap<Cart> carts;

    Carts(Grapevine node, ObjectMapper mapper) {
        carts = open(node, mapper);
    }

    private static LwwMap<Cart> open(Grapevine node, ObjectMapper mapper) {
        return node.state().lwwMap("carts", JacksonCodec.of(Cart.class, mapper));
    }

    static void listen(@Observes Grapevine node, ObjectMapper mapper) {
        open(node, mapper).onChange(change -> Log.infof("cart %s is now %s", change.key(), change.value()));
    }

    @GET
    public Cart get(String id) {
        return carts.get(id).orElseThrow(NotFoundException::new);
    }

    @PUT
    public void put(String id, Cart cart) {
        carts.put(id, cart, Duration.ofHours(1)).join();
    }
}
