package dev.grapevine.examples.dynamo;

/** Identifies one write to a key: the actor that numbered it, and its number, from 1. */
record Dot(String actor, long counter) implements Comparable<Dot> {
    @Override
    public int compareTo(Dot other) {
        return actor.equals(other.actor) ? Long.compare(counter, other.counter) : actor.compareTo(other.actor);
    }
}
