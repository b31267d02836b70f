package dev.grapevine.sim.replay;

import dev.grapevine.recording.EntryDecoder;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.MissingKeyException;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.sim.internal.Rng;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;

/** Recreates the node of a recording. */
public final class NodeReplay {
    private NodeReplay() {}

    /**
     * Creates the machine in the state it had when the recording began.
     *
     * @throws RecordingException if the recording is of another machine type or version
     * @throws MissingKeyException if one of the node's encryption keys is missing
     */
    public static NodeMachine machine(RecordingEntry.Header header, KeyFinder keys) {
        if (!header.machine().equals(NodeMachine.KIND))
            throw new RecordingException("unsupported machine type in recording: " + header.machine());
        NodeSettings settings = settings(header, keys);
        return new NodeMachine(settings, Rng.generator(header.seed()));
    }

    /** Returns the node's settings. */
    public static NodeSettings settings(RecordingEntry.Header header, KeyFinder keys) {
        return EntryDecoder.settings(header, NodeSettings.class, keys);
    }
}
