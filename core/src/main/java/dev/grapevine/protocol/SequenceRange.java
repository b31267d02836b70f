package dev.grapevine.protocol;

/** The sequence numbers {@code first..last} that a node has from one source. */
public record SequenceRange(long source, long first, long last) {}
