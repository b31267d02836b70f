package dev.grapevine.node.query;

import dev.grapevine.Query;
import dev.grapevine.RejectedException;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.query.QueryCommand;
import dev.grapevine.query.QueryProtocol;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.runtime.Driver;
import java.util.concurrent.CompletableFuture;

/** A query that this node has received and decoded. */
final class IncomingQuery<Q, R> implements Query.Request<Q, R> {
    private final Driver driver;
    private final CheckedCodec<R> responses;
    private final QueryReceived received;
    private final Q value;

    IncomingQuery(QueryReceived received, Driver driver, CheckedCodec<Q> requests, CheckedCodec<R> responses) {
        this.driver = driver;
        this.responses = responses;
        this.received = received;
        this.value = requests.decode(received.payload().clone(), null, received::sender);
    }

    @Override
    public String sender() {
        return received.sender();
    }

    @Override
    public Q value() {
        return value;
    }

    @Override
    public CompletableFuture<Void> respond(R response) {
        byte[] bytes = responses.encode(null, response).clone();
        try {
            QueryProtocol.checkPayload("response", bytes.length);
        } catch (CommandRejectedException e) {
            return driver.failed(new RejectedException(e.reason(), e.getMessage()));
        }
        return driver.perform(new QueryCommand.Respond(received.sender(), received.id(), bytes));
    }
}
