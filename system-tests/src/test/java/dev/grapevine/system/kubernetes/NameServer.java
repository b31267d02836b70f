package dev.grapevine.system.kubernetes;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** A stand-in for the cluster DNS of Kubernetes: a headless service has one A record per pod. */
final class NameServer implements AutoCloseable {
    private static final int TTL_SECONDS = 5;
    private static final String DOMAIN = ".default.svc.cluster.local.";

    private final Map<String, Collection<InetAddress>> services = new ConcurrentHashMap<>();
    private final DatagramSocket socket;

    NameServer(String address) throws IOException {
        socket = new DatagramSocket(new InetSocketAddress(address, 53));
        Thread.ofPlatform().daemon().name("name-server").start(this::serve);
    }

    void add(String service, String address) throws IOException {
        services.computeIfAbsent(service, name -> new CopyOnWriteArrayList<>()).add(InetAddress.getByName(address));
    }

    void remove(String service, String address) throws IOException {
        services.get(service).remove(InetAddress.getByName(address));
    }

    private void serve() {
        byte[] buffer = new byte[4096];
        while (!socket.isClosed()) {
            DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
            try {
                socket.receive(packet);
                byte[] response = respond(new Message(Arrays.copyOf(buffer, packet.getLength())))
                        .toWire();
                socket.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
            } catch (IOException closed) {
                if (!socket.isClosed()) throw new AssertionError("the name server failed", closed);
            }
        }
    }

    private Message respond(Message query) {
        Record question = query.getQuestion();
        Name name = question.getName();
        Message response = new Message(query.getHeader().getID());
        response.getHeader().setFlag(Flags.QR);
        response.getHeader().setFlag(Flags.AA);
        response.addRecord(question, Section.QUESTION);
        Collection<InetAddress> addresses = services.entrySet().stream()
                .filter(service -> (service.getKey() + DOMAIN).equalsIgnoreCase(name.toString()))
                .findAny()
                .map(Map.Entry::getValue)
                .orElse(new CopyOnWriteArrayList<>());
        if (addresses.isEmpty()) response.getHeader().setRcode(Rcode.NXDOMAIN);
        else if (question.getType() == Type.A)
            for (InetAddress address : addresses)
                response.addRecord(new ARecord(name, DClass.IN, TTL_SECONDS, address), Section.ANSWER);
        return response;
    }

    @Override
    public void close() {
        socket.close();
    }
}
