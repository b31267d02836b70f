package dev.grapevine.bitcoin;

/** The Bitcoin networks. */
public enum Network {
    MAIN(0xF9BE_B4D9, 8333, 1_231_006_505, 0x1D00_FFFF, 2_083_236_893),
    TESTNET3(0x0B11_0907, 18_333, 1_296_688_602, 0x1D00_FFFF, 414_098_458),
    TESTNET4(0x1C16_3F28, 48_333, 1_714_777_860, 0x1D00_FFFF, 393_743_547),
    SIGNET(0x0A03_CF40, 38_333, 1_598_918_400, 0x1E03_77AE, 52_613_770),
    /** A local test network with trivial proof of work. */
    REGTEST(0xFABF_B5DA, 18_444, 1_296_688_602, 0x207F_FFFF, 2);

    private final int magic;
    private final int port;
    private final Header genesis;

    Network(int magic, int port, long time, int bits, int nonce) {
        this.magic = magic;
        this.port = port;
        Hash root = Hash.of(
                port == 48_333
                        ? "7aa0a7ae1e223414cb807e40cd57e667b718e42aaf9306db9102fe28912b7b4e"
                        : "4a5e1e4baab89f3a32518a88c31bc87f618f76673e2cc77ab2127b7afdeda33b");
        this.genesis = Header.of(1, Hash.ZERO, root, time, bits, nonce);
    }

    /** Returns the first four bytes of each message. */
    public int magic() {
        return magic;
    }

    /** Returns the default port. */
    public int port() {
        return port;
    }

    /** Returns the height from which the segwit rules (BIP 141) apply, as in Bitcoin Core's chain parameters. */
    public int segwitHeight() {
        return switch (this) {
            case MAIN -> 481_824;
            case TESTNET3 -> 834_624;
            case TESTNET4, SIGNET -> 1;
            case REGTEST -> 0;
        };
    }

    /** Returns the genesis header, whose target is the network's proof-of-work limit. */
    public Header genesis() {
        return genesis;
    }
}
