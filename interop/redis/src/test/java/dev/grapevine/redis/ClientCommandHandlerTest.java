package dev.grapevine.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests an observer's replies to Redis clients. */
class ClientCommandHandlerTest {
    private static final String SELF = "f".repeat(40);

    private final RedisMachine observer = new RedisMachine(
            new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, true),
            SELF + " 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n" + "a".repeat(40)
                    + " 127.0.0.1:7001@17001 master - 0 0 1 connected 0-16383\n",
            new SplittableRandom(1));

    private String execute(String... arguments) {
        Effects effects = new Effects();
        observer.handle(new Input.CommandReceived(1, new RedisCommand.Client(List.of(arguments), false)), 0, effects);
        return effects.list().stream()
                .filter(Effect.Complete.class::isInstance)
                .map(effect -> String.valueOf(((Effect.Complete) effect).result()))
                .findFirst()
                .orElseThrow()
                .replace("\r\n", "~");
    }

    /** Lettuce sends these to all masters, so an error would reach its application. */
    @ParameterizedTest
    @CsvSource({
        "KEYS *, *0~",
        "SCAN 0 COUNT 10, *2~$1~0~*0~",
        "DBSIZE, :0~",
        "RANDOMKEY, $-1~",
        "FLUSHALL ASYNC, +OK~",
        "SCRIPT LOAD x, $40~11f6ad8ec52a2984abaafd7c3b516503785c2072~",
        "SCRIPT EXISTS a b, *2~:0~:0~",
        "SCRIPT FLUSH, +OK~",
        "FUNCTION LOAD #!lua_name=mylib, $5~mylib~",
        "FUNCTION LOAD #!lua, -ERR Library name was not given~",
        "PUBLISH channel message, :0~"
    })
    void commandsForAllMastersFindAnEmptyServer(String command, String reply) {
        String[] arguments = command.split(" ");
        for (int i = 0; i < arguments.length; i++) arguments[i] = arguments[i].replace('_', ' ');
        assertThat(execute(arguments)).isEqualTo(reply);
    }

    @Test
    void redirectsKeyCommandsAndRejectsOthers() {
        assertThat(execute("GET", "foo")).isEqualTo("-MOVED 12182 127.0.0.1:7001~");
        assertThat(execute("EVAL", "return 1", "1", "foo")).isEqualTo("-MOVED 12182 127.0.0.1:7001~");
        assertThat(execute("SUBSCRIBE", "foo")).startsWith("-ERR");
        assertThat(execute("SHUTDOWN")).startsWith("-ERR");
        assertThat(execute("INFO"))
                .as("clients that look for a server with room choose another one")
                .contains("connected_clients:2147483647~");
        assertThat(execute("ECHO", "\u00c3\u00a9")).as("bytes stay bytes").isEqualTo("$2~\u00c3\u00a9~");
    }
}
