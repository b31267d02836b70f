package dev.grapevine.cli.doctor;

import static dev.grapevine.inspect.node.NodeClient.DEFAULT_PORT;

import dev.grapevine.cli.output.CertificateOptions;
import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.HostPort;
import dev.grapevine.inspect.node.ClientTransport;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine doctor}. */
@Command(
        name = "doctor",
        description = "Check the network and the settings between this host, a node and its peers.",
        exitCodeList = {"0:no check found a problem", "1:a check is degraded or failed", "2:usage error"},
        footer = {
            "  grapevine doctor 10.0.0.5",
            "  grapevine doctor orders-0:7946 --cluster orders --key-file /etc/orders.key",
            "  grapevine doctor [fd00::5]:7946 --peers 1000 --json"
        })
public final class DoctorCommand extends ReportingCommand {
    private static final int RESOLVE_SECONDS = 10;
    private static final int MAX_ADDRESSES = 4; // each silent one takes three seconds

    @Parameters(paramLabel = "HOST[:PORT]", description = "The node's gossip address (default port: 7946).")
    private String target = "";

    @Option(
            names = "--cluster",
            paramLabel = "NAME",
            defaultValue = "${env:GRAPEVINE_CLUSTER:-default}",
            description = "The cluster's name (default: the variable GRAPEVINE_CLUSTER, or default).")
    private String cluster = "default";

    @Option(
            names = "--peers",
            paramLabel = "N",
            description = "The most peers that the node checks, doubtful ones first (default: ${DEFAULT-VALUE}).")
    private int maxPeers = 100;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description = "The local port that the node tries to reach (default: any free one).")
    private int port;

    @Mixin
    private KeyOptions keys = new KeyOptions();

    @Mixin
    private CertificateOptions certificates = new CertificateOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        output.checkRange("--peers", maxPeers, 0, 1_000_000);
        output.checkRange("--port", port, 0, 65_535);
        InetSocketAddress name = output.validated(() -> HostPort.parse(target, DEFAULT_PORT));
        if (name.getPort() == 0) throw output.usageError(target + " is not an address like 10.0.0.5:" + DEFAULT_PORT);
        ClientTransport.Settings settings = new ClientTransport.Settings(cluster, keyring(), certificates.load(output));
        DoctorResult result = diagnose(name, settings);
        return output.show(result, result.page(), result.healthy());
    }

    private @Nullable EncryptionKeys keyring() throws IOException {
        List<byte[]> loaded = keys.load(output);
        if (loaded.isEmpty()) return null;
        return output.validated(() -> {
            if (loaded.size() > EncryptionKeys.MAX_KEYS)
                throw new IllegalArgumentException("a keyring holds at most " + EncryptionKeys.MAX_KEYS + " keys");
            return EncryptionKeys.ofAll(loaded);
        });
    }

    private DoctorResult diagnose(InetSocketAddress name, ClientTransport.Settings settings)
            throws IOException, InterruptedException {
        List<Address> addresses;
        try {
            addresses = resolve(name);
        } catch (ExecutionException e) {
            return unresolved(name.getHostString() + " does not resolve");
        } catch (TimeoutException e) {
            return unresolved("no answer for " + name.getHostString() + " within " + RESOLVE_SECONDS + " s");
        }
        Contact contact = firstContact(addresses, settings);
        Examination examination = new Examination(settings, port, contact);
        examination.run(maxPeers, output);
        List<Finding> findings = new ArrayList<>(List.of(resolved(name, addresses, contact)));
        findings.addAll(examination.findings());
        IdentityReport identity = contact.identity();
        PeerFindings peers = examination.peers();
        return new DoctorResult(
                target,
                contact.address().toString(),
                identity == null ? null : identity.name(),
                findings.stream().noneMatch(Finding::hasProblem),
                findings,
                peers == null ? null : peers.known(),
                peers == null ? List.of() : peers.paths());
    }

    private static List<Address> resolve(InetSocketAddress name)
            throws InterruptedException, ExecutionException, TimeoutException {
        FutureTask<InetAddress[]> lookup = new FutureTask<>(() -> InetAddress.getAllByName(name.getHostString()));
        Thread.ofPlatform().daemon().start(lookup); // the resolver cannot be interrupted
        return Arrays.stream(lookup.get(RESOLVE_SECONDS, TimeUnit.SECONDS))
                .map(ip -> Address.of(ip.getAddress(), name.getPort()))
                .distinct()
                .toList();
    }

    /** Returns the contact with the first address that answers, or with the first of all if none does. */
    private static Contact firstContact(List<Address> addresses, ClientTransport.Settings settings) throws IOException {
        List<Contact> silent = new ArrayList<>();
        for (Address address : addresses.subList(0, Math.min(MAX_ADDRESSES, addresses.size()))) {
            try (ClientTransport client = ClientTransport.listening(settings, 0, TransportSettings.DEFAULT)) {
                Contact contact = Contact.with(address, client);
                if (contact.hasBytes()) return contact;
                silent.add(contact);
            }
        }
        return silent.getFirst();
    }

    private static Finding resolved(InetSocketAddress name, List<Address> addresses, Contact contact) {
        String host = name.getHostString();
        if (Address.parse(host, DEFAULT_PORT) != null) return Finding.skipped("name", host + " is an IP address");
        if (addresses.size() == 1)
            return Finding.ok("name", host + " is " + contact.address().host());
        int silent =
                contact.hasBytes() ? addresses.indexOf(contact.address()) : Math.min(MAX_ADDRESSES, addresses.size());
        return Finding.ok(
                "name",
                host + " has " + addresses.size() + " addresses"
                        + (silent == 0 ? "" : ", of which the first " + silent + " did not answer") + "; showing "
                        + contact.address().host());
    }

    private DoctorResult unresolved(String detail) {
        List<Finding> findings = new ArrayList<>();
        findings.add(Finding.failed(
                "name", "unresolved", detail, "Check its spelling and this host's DNS, or use an IP address"));
        for (String check : Examination.CHECKS) findings.add(Finding.unknown(check, "needs an address"));
        return new DoctorResult(target, null, null, false, findings, null, List.of());
    }
}
