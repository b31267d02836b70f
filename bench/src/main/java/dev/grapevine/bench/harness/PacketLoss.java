package dev.grapevine.bench.harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes the kernel drop random packets in this network namespace, until the namespace ends. It uses nftables, because
 * the kernels of many containers lack netem. Packets are dropped on arrival, so that the sender gets no error.
 */
final class PacketLoss {
    private static final Pattern COUNTERS = Pattern.compile("counter packets (\\d+) .* counter packets (\\d+) ");

    private PacketLoss() {}

    static void start(double percent) throws IOException, InterruptedException {
        nft("add table inet loss; add chain inet loss input { type filter hook input priority 0; }; "
                + "add rule inet loss input counter numgen random mod 1000000 < " + Math.round(percent * 10_000)
                + " counter drop");
    }

    /** Returns how many packets were dropped. One of TCP may have up to 64 KiB, because of segmentation offload. */
    static String describe() throws IOException, InterruptedException {
        Matcher counters = COUNTERS.matcher(nft("list table inet loss"));
        if (!counters.find()) throw new IOException("nft lists no counters");
        return "dropped " + counters.group(2) + " of " + counters.group(1) + " packets";
    }

    private static String nft(String commands) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder("nft", commands).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0)
            throw new IOException(output.lines().findFirst().orElse("nft failed"));
        return output;
    }
}
