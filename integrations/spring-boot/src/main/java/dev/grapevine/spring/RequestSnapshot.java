package dev.grapevine.spring;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import java.io.IOException;
import java.util.Collection;

/**
 * Takes the {@link CacheStamps} when a web request begins. With Spring Boot's open-in-view, JPA keeps each entity that it has loaded
 * until the request ends, so also a later transaction may read what is as old as that.
 */
final class RequestSnapshot implements Filter {
    private final Collection<ClusterCaffeineCache> caches;

    /** @param caches thread-safe; may grow */
    RequestSnapshot(Collection<ClusterCaffeineCache> caches) {
        this.caches = caches;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        CacheStamps.OF_REQUEST.set(new CacheStamps(caches));
        try {
            chain.doFilter(request, response);
        } finally {
            CacheStamps.OF_REQUEST.remove();
        }
    }
}
