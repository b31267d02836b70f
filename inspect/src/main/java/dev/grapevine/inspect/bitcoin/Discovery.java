package dev.grapevine.inspect.bitcoin;

/** What to do with advertised addresses. */
public enum Discovery {
    NONE,
    /** Stay connected to a few. */
    SAMPLE,
    /** Visit each once. */
    CRAWL
}
