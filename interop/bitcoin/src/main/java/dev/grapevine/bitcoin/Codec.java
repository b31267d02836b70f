package dev.grapevine.bitcoin;

import static dev.grapevine.bitcoin.MalformedMessageException.message;

import dev.grapevine.bitcoin.Message.Signal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes message payloads. {@link Envelope} adds the message header. */
final class Codec {
    static final int MAX_ITEMS = 50_000;
    private static final int MAX_HEADERS = 2_000;
    private static final int MAX_ADDRESSES = 1_000;
    private static final int MAX_LOCATOR = 101;
    private static final int MAX_BLOCK_TRANSACTIONS = 65_535;
    private static final int MAX_AGENT_BYTES = 256;
    private static final int PROTOCOL = 70_016; // sent in getheaders and getblocks, where it is ignored

    private Codec() {}

    static String command(Message message) {
        return switch (message) {
            case Message.Version version -> "version";
            case Signal signal -> signal.name().toLowerCase(Locale.ROOT);
            case Message.Ping ping -> "ping";
            case Message.Pong pong -> "pong";
            case Message.Addresses addresses -> addresses.v2() ? "addrv2" : "addr";
            case Message.Inv inv -> "inv";
            case Message.GetData data -> "getdata";
            case Message.NotFound notFound -> "notfound";
            case Message.GetHeaders headers -> "getheaders";
            case Message.GetBlocks blocks -> "getblocks";
            case Message.Headers headers -> "headers";
            case Message.BlockData block -> "block";
            case Message.TransactionData transaction -> "tx";
            case Message.FeeFilter filter -> "feefilter";
            case Message.SendCompact compact -> "sendcmpct";
            case Message.CompactBlock compact -> "cmpctblock";
            case Message.GetBlockTransactions request -> "getblocktxn";
            case Message.BlockTransactions response -> "blocktxn";
            case Message.Reject reject -> "reject";
            case Message.Raw raw -> raw.command();
        };
    }

    /** Returns the maximum payload size of a command, or -1 if it is unsupported. */
    static int maxBytes(String command) {
        return switch (command) {
            case "block", "cmpctblock", "blocktxn", "tx" -> Envelope.MAX_BYTES;
            case "inv", "getdata", "notfound" -> 9 + MAX_ITEMS * 36;
            case "headers" -> 9 + MAX_HEADERS * 81;
            case "addr" -> 9 + MAX_ADDRESSES * 30;
            case "addrv2" -> 9 + MAX_ADDRESSES * 532;
            case "getblocktxn" -> 41 + MAX_BLOCK_TRANSACTIONS * 3;
            case "getheaders", "getblocks" -> 4 + 9 + MAX_LOCATOR * 32 + 32;
            case "version",
                    "verack",
                    "wtxidrelay",
                    "sendaddrv2",
                    "sendheaders",
                    "getaddr",
                    "mempool",
                    "ping",
                    "pong",
                    "feefilter",
                    "sendcmpct",
                    "reject" -> 1_024;
            default -> -1;
        };
    }

    static Message read(String command, Reader in) {
        return switch (command) {
            case "version" -> version(in);
            case "verack", "wtxidrelay", "sendaddrv2", "sendheaders", "getaddr", "mempool" ->
                Signal.valueOf(command.toUpperCase(Locale.ROOT));
            case "ping" -> in.remaining() == 0 ? new Message.Raw(command, new byte[0]) : new Message.Ping(in.i64());
            case "pong" -> new Message.Pong(in.i64());
            case "addr" -> new Message.Addresses(in.list(MAX_ADDRESSES, 30, PeerAddress::read), false);
            case "addrv2" -> new Message.Addresses(in.list(MAX_ADDRESSES, 9, PeerAddress::readV2), true);
            case "inv" -> new Message.Inv(items(in));
            case "getdata" -> new Message.GetData(items(in));
            case "notfound" -> new Message.NotFound(items(in));
            case "getheaders" -> new Message.GetHeaders(locator(in), in.hash());
            case "getblocks" -> new Message.GetBlocks(locator(in), in.hash());
            case "headers" -> new Message.Headers(in.list(MAX_HEADERS, 81, Codec::header));
            case "block" -> new Message.BlockData(Block.read(in));
            case "tx" -> new Message.TransactionData(Transaction.read(in));
            case "feefilter" -> new Message.FeeFilter(in.i64());
            case "sendcmpct" -> new Message.SendCompact(in.u8() == 1, in.i64());
            case "cmpctblock" -> compactBlock(in);
            case "getblocktxn" -> new Message.GetBlockTransactions(in.hash(), indexes(in));
            case "blocktxn" ->
                new Message.BlockTransactions(in.hash(), in.list(MAX_BLOCK_TRANSACTIONS, 60, Transaction::read));
            case "reject" -> reject(in);
            default -> throw new IllegalArgumentException(command);
        };
    }

    static void write(Message message, Writer out) {
        switch (message) {
            case Message.Version version -> {
                out.i32(version.version()).i64(version.services()).i64(version.time());
                version.receiver().writeWithoutTime(out);
                version.sender().writeWithoutTime(out);
                out.i64(version.nonce())
                        .text(version.agent())
                        .i32(version.height())
                        .u8(version.relay() ? 1 : 0);
            }
            case Signal signal -> {}
            case Message.Ping(long nonce) -> out.i64(nonce);
            case Message.Pong(long nonce) -> out.i64(nonce);
            case Message.Addresses(List<PeerAddress> addresses, boolean v2) ->
                out.list(addresses, v2 ? PeerAddress::writeV2 : PeerAddress::write);
            case Message.Inv(List<InventoryVector> items) -> out.list(items, InventoryVector::write);
            case Message.GetData(List<InventoryVector> items) -> out.list(items, InventoryVector::write);
            case Message.NotFound(List<InventoryVector> items) -> out.list(items, InventoryVector::write);
            case Message.GetHeaders(List<Hash> locator, Hash stop) ->
                out.i32(PROTOCOL).list(locator, Writer::hash).hash(stop);
            case Message.GetBlocks(List<Hash> locator, Hash stop) ->
                out.i32(PROTOCOL).list(locator, Writer::hash).hash(stop);
            case Message.Headers(List<Header> headers) ->
                out.list(headers, (to, element) -> to.bytes(element.bytes()).u8(0));
            case Message.BlockData(Block block) -> out.bytes(block.bytes(true));
            case Message.TransactionData(Transaction transaction) -> transaction.write(out, true);
            case Message.FeeFilter(long satoshi) -> out.i64(satoshi);
            case Message.SendCompact(boolean highBandwidth, long version) ->
                out.u8(highBandwidth ? 1 : 0).i64(version);
            case Message.CompactBlock(
                    Header header,
                    long nonce,
                    List<Long> shortIds,
                    List<Message.PrefilledTransaction> prefilled) -> {
                out.bytes(header.bytes()).i64(nonce).list(shortIds, Writer::i48).compactSize(prefilled.size());
                int next = 0;
                for (Message.PrefilledTransaction element : prefilled) {
                    out.compactSize(element.index() - next);
                    element.transaction().write(out, true);
                    next = element.index() + 1;
                }
            }
            case Message.GetBlockTransactions(Hash block, List<Integer> indexes) -> {
                out.hash(block).compactSize(indexes.size());
                int next = 0;
                for (int element : indexes) {
                    out.compactSize(element - next);
                    next = element + 1;
                }
            }
            case Message.BlockTransactions(Hash block, List<Transaction> transactions) ->
                out.hash(block).list(transactions, (to, element) -> element.write(to, true));
            case Message.Reject(String command, int code, String reason, Hash hash) -> {
                out.text(command).u8(code).text(reason);
                if (hash != null) out.hash(hash);
            }
            case Message.Raw(String command, byte[] payload) -> out.bytes(payload);
        }
    }

    private static Message.Version version(Reader in) {
        int version = in.i32();
        long services = in.i64();
        long time = in.i64();
        PeerAddress receiver = PeerAddress.readWithoutTime(0, in);
        if (version < 0 || time < 0) throw message("negative version or time");
        // Old peers omit the remaining fields.
        PeerAddress sender = in.remaining() == 0 ? receiver : PeerAddress.readWithoutTime(0, in);
        long nonce = in.remaining() == 0 ? 0 : in.i64();
        String agent = in.remaining() == 0 ? "" : in.text(MAX_AGENT_BYTES);
        int height = in.remaining() == 0 ? 0 : Math.max(0, in.i32());
        boolean relay = in.remaining() == 0 || in.u8() != 0;
        return new Message.Version(version, services, time, receiver, sender, nonce, agent, height, relay);
    }

    private static List<InventoryVector> items(Reader in) {
        return in.list(MAX_ITEMS, 36, InventoryVector::read);
    }

    private static List<Hash> locator(Reader in) {
        in.skip(4);
        return in.list(MAX_LOCATOR, 32, Reader::hash);
    }

    private static Header header(Reader in) {
        Header header = Header.read(in);
        in.compactSize();
        return header;
    }

    private static Message.CompactBlock compactBlock(Reader in) {
        Header header = Header.read(in);
        long nonce = in.i64();
        List<Long> ids = in.list(
                MAX_BLOCK_TRANSACTIONS,
                6,
                reader -> reader.u32() | (long) reader.u8() << 32 | (long) reader.u8() << 40);
        int count = in.count(MAX_BLOCK_TRANSACTIONS - ids.size(), 61);
        List<Message.PrefilledTransaction> prefilled = new ArrayList<>(count);
        int next = 0;
        for (int i = 0; i < count; i++) {
            int index = next + in.count(MAX_BLOCK_TRANSACTIONS - next, 0);
            if (index >= ids.size() + count) throw message("transaction " + index + " is beyond the end of the block");
            prefilled.add(new Message.PrefilledTransaction(index, Transaction.read(in)));
            next = index + 1;
        }
        return new Message.CompactBlock(header, nonce, ids, prefilled);
    }

    private static List<Integer> indexes(Reader in) {
        int count = in.count(MAX_BLOCK_TRANSACTIONS, 1);
        List<Integer> indexes = new ArrayList<>(count);
        int next = 0;
        for (int i = 0; i < count; i++) {
            int index = next + in.count(MAX_BLOCK_TRANSACTIONS - next, 0);
            indexes.add(index);
            next = index + 1;
        }
        return indexes;
    }

    private static Message.Reject reject(Reader in) {
        String command = in.text(12);
        int code = in.u8();
        String reason = in.text(111);
        @Nullable Hash hash = in.remaining() >= 32 ? in.hash() : null;
        return new Message.Reject(command, code, reason, hash);
    }
}
