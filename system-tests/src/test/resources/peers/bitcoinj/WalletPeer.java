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
 * A bitcoinj wallet that connects to one node: java -cp "lib/*" WalletPeer.java PORT. It prints one line per command.
 * Addresses use the regtest prefix of bcoin.
 */
public class WalletPeer {
    private static final int BCOIN_ADDRESS_PREFIX = 0x3C;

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
                case "address" -> Base58.encodeChecked(BCOIN_ADDRESS_PREFIX, wallet.currentReceiveKey().getPubKeyHash());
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
                default -> "unknown command: " + line;
            });
        }
        System.exit(0);
    }
}
