package dev.grapevine;

/**
 * One member's response to an {@link RpcMethod} or a {@link Query}.
 *
 * @param <R> the type of the response
 * @param member the name of the member that responded
 */
public record Response<R>(String member, R value) {}
