namespace KvStore.Node.AntiEntropy;

/// <summary>One node's anti-entropy status, for operators. A pair is a local partition and one of its other primaries.</summary>
/// <param name="Pairs">The number of pairs.</param>
/// <param name="Equal">Pairs whose last exchange, started by this node, found no differences.</param>
/// <param name="Differing">Pairs whose last exchange found and repaired differences.</param>
/// <param name="Failing">Pairs whose last exchange did not complete; it is retried.</param>
/// <param name="Done">Exchanges completed since the start, including those that other nodes started.</param>
/// <param name="Failed">Exchanges that did not complete.</param>
/// <param name="KeysSent">Keys that the other side lacked.</param>
/// <param name="KeysReceived">Keys that this node lacked.</param>
/// <param name="Tombstones">Deleted keys that the last passes found and could not reap yet.</param>
/// <param name="Reaped">Deleted keys reaped since the start, in rounds that this node started.</param>
internal sealed record AntiEntropyStatus(
    int Pairs, int Equal, int Differing, int Failing, long Done, long Failed, long KeysSent, long KeysReceived, long Tombstones,
    long Reaped);
