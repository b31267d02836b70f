package dev.grapevine.aggregate;

import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.Event;

/** An epoch of an aggregate has ended. */
public record AggregateCompleted(AggregateResult result) implements Event {}
