package dev.grapevine.system.tls;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcMethod;
import dev.grapevine.TlsOptions;
import dev.grapevine.membership.Member;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A member that calls others without end, and answers a test's commands in this process or on standard input. */
final class TlsMember {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final Grapevine node;
    private final RpcMethod<byte[], String> whoAmI;
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService caller = Executors.newSingleThreadScheduledExecutor();
    private List<String> targets = List.of(); // these two belong to the caller's thread
    private int calls;

    /** @param args the directory, the name, the transport, the stage (KEY, or an encryption mode with TLS), and the seeds */
    TlsMember(String... args) {
        Path directory = Path.of(args[0]);
        String name = args[1];
        Grapevine.Builder builder = Grapevine.builder(name)
                .transport(TransportMode.valueOf(args[2]))
                .suspicionTimeout(Duration.ofSeconds(3)) // other tests may starve this one
                .seeds(Arrays.copyOfRange(args, 4, args.length));
        if (!args[3].equals("REQUIRE")) builder.encryptionKey(new byte[32]);
        if (!args[3].equals("KEY"))
            builder.encryptionMode(EncryptionMode.valueOf(args[3]))
                    .tls(TlsOptions.of(new PemTlsProvider(
                                    directory.resolve("trusted.pem"),
                                    directory.resolve(name + ".pem"),
                                    directory.resolve(name + ".key")))
                            .memberName("spiffe://test/{name}")
                            .denyFile(directory.resolve("denied")));
        node = builder.start();
        whoAmI = node.rpc().method("who-am-i", Codec.BYTES, Codec.STRING);
        whoAmI.onRequest(request ->
                request.respond(request.identity().map(Object::toString).orElse("unverified")));
        caller.scheduleWithFixedDelay(() -> targets.forEach(this::call), 0, 20, TimeUnit.MILLISECONDS);
    }

    public static void main(String[] args) {
        TlsMember member = new TlsMember(args);
        Scanner commands = new Scanner(System.in, StandardCharsets.UTF_8);
        while (commands.hasNextLine()) System.out.println(member.ask(commands.nextLine()));
        System.exit(0);
    }

    private String call(String target) {
        try {
            byte[] payload = new byte[++calls % 9 == 0 ? 20_000 : 100]; // over TCP and over UDP
            return whoAmI.request(target, payload, TIMEOUT).join().value();
        } catch (CompletionException e) {
            failures.add(e.getMessage());
            return "failed";
        }
    }

    String ask(String line) {
        return CompletableFuture.supplyAsync(() -> String.valueOf(answer(List.of(line.split(" ")))), caller)
                .join();
    }

    private Object answer(List<String> words) {
        return switch (words.getFirst()) {
            case "address" -> node.address();
            case "live" ->
                node.members().stream()
                        .filter(Member::isLive)
                        .map(Member::name)
                        .sorted()
                        .toList();
            case "health" -> node.health().reasons();
            case "failures" -> failures;
            case "call" -> call(words.get(1));
            case "load" -> targets = words.subList(1, words.size());
            case "close" -> {
                caller.shutdown();
                node.close();
                yield "closed";
            }
            default -> throw new IllegalArgumentException(words.toString());
        };
    }
}
