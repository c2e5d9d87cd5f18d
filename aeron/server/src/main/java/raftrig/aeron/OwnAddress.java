package raftrig.aeron;

import io.aeron.driver.media.UdpChannel;
import io.aeron.driver.media.WildcardPortManager;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;

/**
 * Binds the driver's sending sockets to the node's address. Aeron binds them to the wildcard, so on loopback every node
 * would send from 127.0.0.1, and a partition by source address would miss its datagrams.
 */
final class OwnAddress extends WildcardPortManager {
    private final InetAddress own;

    OwnAddress(String host, String portRange) {
        super(parsePortRange(portRange), true);
        own = new InetSocketAddress(host, 0).getAddress();
    }

    @Override
    public InetSocketAddress getManagedPort(UdpChannel channel, InetSocketAddress address) throws BindException {
        InetAddress asked = address.getAddress();
        boolean unbound = asked.isAnyLocalAddress() && asked.getClass().isInstance(own);
        return super.getManagedPort(channel, unbound ? new InetSocketAddress(own, address.getPort()) : address);
    }
}
