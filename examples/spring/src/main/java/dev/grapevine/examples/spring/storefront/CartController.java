package dev.grapevine.examples.spring.storefront;

import jakarta.servlet.http.HttpSession;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A cart in the HTTP session. Each product is an attribute of its own, so parallel requests for different products lose nothing. */
@RestController
class CartController {
    @PostMapping("/cart/{product}")
    Map<String, Object> add(@PathVariable String product, HttpSession session) {
        session.setAttribute(product, session.getAttribute(product) instanceof Integer count ? count + 1 : 1);
        return cart(session);
    }

    @GetMapping("/cart")
    Map<String, Object> cart(HttpSession session) {
        Map<String, Object> cart = new TreeMap<>();
        for (String product : Collections.list(session.getAttributeNames()))
            cart.put(product, session.getAttribute(product));
        return cart;
    }

    @DeleteMapping("/cart")
    void logOut(HttpSession session) {
        session.invalidate();
    }
}
