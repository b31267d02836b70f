package dev.grapevine.protocol;

/** What a node has of one source: everything numbered {@code first..last}. */
public record SequenceRange(long source, long first, long last) {}
