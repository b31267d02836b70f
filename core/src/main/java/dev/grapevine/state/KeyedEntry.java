package dev.grapevine.state;

/** A key and its entry. */
public record KeyedEntry(StateKey key, Entry entry) {}
