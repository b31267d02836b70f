import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.util.Arrays;
import org.bitcoinj.base.Base58;
import org.bitcoinj.base.BitcoinNetwork;
import org.bitcoinj.base.Coin;
import org.bitcoinj.base.LegacyAddress;
import org.bitcoinj.base.ScriptType;
import org.bitcoinj.core.BlockChain;
import org.bitcoinj.core.PeerAddress;
import org.bitcoinj.core.PeerGroup;
import org.bitcoinj.core.listeners.DownloadProgressTracker;
import org.bitcoinj.params.RegTestParams;
import org.bitcoinj.store.MemoryBlockStore;
import org.bitcoinj.wallet.SendRequest;
import org.bitcoinj.wallet.Wallet;

/**
 * A bitcoinj wallet that dials one node: java -cp "lib/*" Purse.java PORT. It answers each line with one line. Addresses
 * are those of bcoin, which has a prefix of its own on the network for tests.
 */
public class Purse {
    private static final int BCOIN = 0x3C;

    public static void main(String[] args) throws Exception {
        Wallet wallet = Wallet.createDeterministic(BitcoinNetwork.REGTEST, ScriptType.P2PKH);
        BlockChain chain = new BlockChain(
                BitcoinNetwork.REGTEST, new MemoryBlockStore(RegTestParams.get().getGenesisBlock()));
        chain.addWallet(wallet);
        PeerGroup peers = new PeerGroup(BitcoinNetwork.REGTEST, chain);
        peers.setBloomFilteringEnabled(false);
        peers.setUseLocalhostPeerWhenPossible(false);
        peers.addWallet(wallet);
        peers.addAddress(PeerAddress.simple(InetAddress.getLoopbackAddress(), Integer.parseInt(args[0])));
        peers.setMaxConnections(1);
        peers.start();
        peers.startBlockChainDownload(new DownloadProgressTracker());
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = in.readLine()) != null; ) {
            String[] words = line.split(" ");
            System.out.println(switch (words[0]) {
                case "address" -> Base58.encodeChecked(BCOIN, wallet.currentReceiveKey().getPubKeyHash());
                case "height" -> chain.getBestChainHeight();
                case "pending" -> wallet.getPendingTransactions().size();
                case "balance" -> wallet.getBalance(Wallet.BalanceType.AVAILABLE).value;
                case "pay" -> {
                    byte[] address = Base58.decodeChecked(words[1]);
                    LegacyAddress to = LegacyAddress.fromPubKeyHash(
                            BitcoinNetwork.REGTEST, Arrays.copyOfRange(address, 1, address.length));
                    SendRequest request = SendRequest.to(to, Coin.valueOf(Long.parseLong(words[2])));
                    wallet.completeTx(request);
                    wallet.commitTx(request.tx);
                    peers.broadcastTransaction(request.tx, 1, false);
                    yield request.tx.getTxId();
                }
                default -> "no such command: " + line;
            });
        }
        System.exit(0);
    }
}
