package dev.grapevine.examples.quarkus;

import static io.restassured.RestAssured.get;
import static org.hamcrest.Matchers.is;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.inject.Inject;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@QuarkusTest
class CartsTest {
    @Inject
    Grapevine node;

    @Test
    void servesWhatAnotherMemberHasWritten() {
        try (Grapevine other = Grapevine.builder("other")
                .cluster("shop")
                .seeds(node.address().toString())
                .start()) {
            other.state()
                    .lwwMap("carts", Codec.STRING)
                    .put("1", "{\"item\":\"tea\",\"count\":2}")
                    .join()
                    .replicatedToAll(Duration.ofSeconds(30))
                    .join();

            get("/carts/1").then().body("item", is("tea"));
            get("/q/health").then().statusCode(200).body("checks.size()", is(2));
        }
    }
}
