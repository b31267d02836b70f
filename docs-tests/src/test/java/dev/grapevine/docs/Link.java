package dev.grapevine.docs;

import java.nio.file.Path;

/** A link or an image on a page. */
record Link(Path page, int line, String destination) {
    boolean isExternal() {
        return destination.matches("[a-z]+:.*");
    }

    /** Returns the target of a relative link, relative to the repository. */
    Path file() {
        String file = destination.replaceFirst("#.*", "");
        return file.isEmpty() ? page : page.resolveSibling(file).normalize();
    }

    /** Returns what follows the {@code #}, or an empty string. */
    String anchor() {
        return destination.replaceFirst("[^#]*#?", "");
    }

    @Override
    public String toString() {
        return page + ":" + line + ": " + destination;
    }
}
