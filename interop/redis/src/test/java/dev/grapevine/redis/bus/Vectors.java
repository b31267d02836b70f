package dev.grapevine.redis.bus;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Loads the captured and handmade messages; their README lists the sources. */
public final class Vectors {
    static final String FOLDER = "/vectors/redis/";

    private Vectors() {}

    public static byte[] bytes(String name) throws IOException {
        try (InputStream in = Vectors.class.getResourceAsStream(FOLDER + name + ".hex")) {
            return HexFormat.of()
                    .parseHex(new String(in.readAllBytes(), StandardCharsets.US_ASCII).replaceAll("\\s", ""));
        }
    }
}
