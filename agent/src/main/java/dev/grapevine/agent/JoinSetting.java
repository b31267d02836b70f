package dev.grapevine.agent;

import dev.grapevine.SeedProvider;
import dev.grapevine.seeds.DnsSrvSeeds;
import dev.grapevine.seeds.KubernetesSeeds;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The entries of the setting {@code join}: seeds, or seed providers in the syntax of HashiCorp's go-discover, such as {@code
 * provider=k8s label_selector="app=consul,component=server"}.
 */
public final class JoinSetting {
    private static final Pattern PAIR = Pattern.compile("\\G\\s*(\\w+)=(?:\"([^\"]*)\"|([^\\s\"]+))(?:\\s+|$)");
    private static final List<String> SRV_KEYS = List.of("service", "proto", "domain", "name", "name_server");
    private static final List<String> KUBERNETES_KEYS = List.of(
            "label_selector",
            "field_selector",
            "namespace",
            "host_network",
            "port",
            "api_server",
            "token_file",
            "ca_file");

    private JoinSetting() {}

    /** Splits a flag or variable into entries. The commas of a provider belong to its selectors. */
    public static List<String> split(String text) {
        return isProvider(text) ? List.of(text) : List.of(text.split(","));
    }

    private static boolean isProvider(String entry) {
        return entry.contains("=");
    }

    /** Checks the providers, as far as that does not depend on running in a pod. */
    static void validate(List<String> entries) {
        for (String entry : entries) if (isProvider(entry)) naming(entry, () -> parse(entry));
    }

    static List<String> seeds(List<String> entries) {
        return entries.stream().filter(entry -> !isProvider(entry)).toList();
    }

    static List<SeedProvider> providers(List<String> entries) {
        return entries.stream()
                .filter(JoinSetting::isProvider)
                .map(entry -> naming(entry, () -> parse(entry).get()))
                .toList();
    }

    private static <T> T naming(String entry, Supplier<T> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException e) {
            // Only the provider's name: the entry of a cloud provider may hold a secret.
            String provider =
                    entry.replaceFirst("(?s).*?(provider=\\S*).*|.*", " $1").stripTrailing();
            throw new IllegalArgumentException("join" + provider + ": " + e.getMessage(), e);
        }
    }

    private static Supplier<SeedProvider> parse(String entry) {
        Map<String, String> options = new LinkedHashMap<>();
        int end = 0;
        for (Matcher pair = PAIR.matcher(entry); pair.find(); end = pair.end())
            if (options.put(pair.group(1), pair.group(2) == null ? pair.group(3) : pair.group(2)) != null)
                throw new IllegalArgumentException(pair.group(1) + " is given twice");
        String provider = options.remove("provider");
        if (end < entry.length() || provider == null)
            throw new IllegalArgumentException(
                    "expected \"provider=NAME KEY=VALUE ...\", with double quotes around a value that has spaces");
        return switch (provider) {
            case "srv" -> srv(options);
            case "k8s" -> kubernetes(options);
            default -> throw new IllegalArgumentException("unknown provider; use k8s or srv");
        };
    }

    private static Supplier<SeedProvider> srv(Map<String, String> options) {
        checkKeys(options, SRV_KEYS);
        String server = options.remove("name_server");
        String name = options.remove("name");
        if (name == null ? !options.containsKey("service") || !options.containsKey("domain") : !options.isEmpty())
            throw new IllegalArgumentException("set either service and domain, or name");
        DnsSrvSeeds seeds = DnsSrvSeeds.of(
                name != null
                        ? name
                        : "_" + options.get("service") + "._" + options.getOrDefault("proto", "tcp") + "."
                                + options.get("domain"));
        SeedProvider provider = server == null ? seeds : seeds.withNameServer(server);
        return () -> provider;
    }

    private static Supplier<SeedProvider> kubernetes(Map<String, String> options) {
        checkKeys(options, KUBERNETES_KEYS);
        String selector = options.get("label_selector");
        if (selector == null)
            throw new IllegalArgumentException("set label_selector, such as label_selector=app=orders");
        KubernetesSeeds.Builder builder = KubernetesSeeds.builder(selector);
        options.forEach((key, value) -> {
            switch (key) {
                case "field_selector" -> builder.fieldSelector(value);
                case "namespace" -> builder.namespace(value);
                case "api_server" -> builder.apiServer(value);
                case "token_file" -> builder.tokenFile(Path.of(value));
                case "ca_file" -> builder.caFile(Path.of(value));
                case "port" -> {
                    if (!value.matches("[0-9]{1,5}"))
                        throw new IllegalArgumentException("port must be 1 to 65535: " + value);
                    builder.port(Integer.parseInt(value));
                }
                case "host_network" -> {
                    if (value.equals("true")) builder.hostNetwork();
                    else if (!value.equals("false"))
                        throw new IllegalArgumentException("host_network must be true or false: " + value);
                }
                default -> {} // the label selector
            }
        });
        return builder::build;
    }

    private static void checkKeys(Map<String, String> options, List<String> known) {
        for (String key : options.keySet())
            if (!known.contains(key))
                throw new IllegalArgumentException("unknown key " + key + "; use " + String.join(", ", known));
    }
}
