package dev.grapevine.examples.spring;

import dev.grapevine.Grapevine;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/** A web service whose instances share feature flags through a replicated LWW map. */
@SpringBootApplication
@RestController
public class FlagsApplication {
    private final Grapevine node;

    /** @param node created by the starter from the properties in {@code application.yaml} */
    public FlagsApplication(Grapevine node) {
        this.node = node;
    }

    /** Starts an instance. */
    public static void main(String[] args) {
        SpringApplication.run(FlagsApplication.class, args);
    }

    /** Reads a flag from the local replica. */
    @GetMapping("/flags/{flag}")
    public String read(@PathVariable String flag) {
        return node.state()
                .lwwMap("flags")
                .getString(flag)
                .orElseThrow(() -> new ResponseStatusException(HttpStatus.NOT_FOUND));
    }

    /** Returns the addresses of the healthy instances. */
    @GetMapping("/instances")
    public List<String> instances() {
        return node.services().healthy("flags").stream()
                .map(instance -> instance.address() + ":" + instance.service().port())
                .toList();
    }

    /** Sets a flag for all instances. */
    @PutMapping("/flags/{flag}")
    public void set(@PathVariable String flag, @RequestBody String value) {
        node.state().lwwMap("flags").put(flag, value).join();
    }
}
