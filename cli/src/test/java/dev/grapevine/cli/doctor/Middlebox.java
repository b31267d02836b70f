package dev.grapevine.cli.doctor;

import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** Forwards UDP up to a size between the latest client and a member. It has no TCP. */
final class Middlebox implements AutoCloseable {
    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final SocketAddress member;
    private final int maxBytes;

    Middlebox(Address member, int maxBytes) throws IOException {
        this.member = new InetSocketAddress(member.host(), member.port());
        this.maxBytes = maxBytes;
        Thread.startVirtualThread(this::forward);
    }

    String address() {
        return "127.0.0.1:" + socket.getLocalPort();
    }

    private void forward() {
        SocketAddress client = member;
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[1 << 16], 1 << 16);
                socket.receive(packet);
                boolean isFromMember = packet.getSocketAddress().equals(member);
                if (!isFromMember) client = packet.getSocketAddress();
                packet.setSocketAddress(isFromMember ? client : member);
                if (packet.getLength() <= maxBytes) socket.send(packet);
            }
        } catch (IOException closed) {
            // the test is over
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
