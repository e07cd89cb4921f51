using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Replication;

/// <summary>The operation that a call performs on a key.</summary>
internal enum CallKind : byte
{
    Read,
    Coordinate,
    Merge,
    Drop,
    Reap,
    Forget,
    Discard,
}

/// <summary>One call that waits for its key. <see cref="Result"/> is filled in when it is applied.</summary>
internal sealed class PendingCall(CallId id, CallKind kind, RingEpoch epoch)
{
    private int _headOfQueues;
    private List<SiblingSet>? _fetched;

    public CallId Id { get; } = id;

    public CallKind Kind { get; } = kind;

    public RingEpoch Epoch { get; } = epoch;

    /// <summary>The term of the leader that sent the call; none if it has no term.</summary>
    public Term Term { get; init; }

    /// <summary>Whether its change is stored only after another primary has stored it.</summary>
    public bool IsProposal => Kind == CallKind.Coordinate && !Term.IsNone;

    /// <summary>The time at which the coordinator of a write or batch stops waiting.</summary>
    public TimeSpan Deadline => Write?.Deadline ?? Write?.StartBy ?? Batch?.Deadline ?? TimeSpan.MaxValue;

    /// <summary>The write to coordinate.</summary>
    public WriteRequest? Write { get; init; }

    /// <summary>The commands to coordinate in one write.</summary>
    public CommandBatch? Batch { get; init; }

    /// <summary>The replies of the commands whose changes are in the state to merge.</summary>
    public ImmutableArray<CachedReply> Replies { get; init; } = [];

    /// <summary>The state to merge.</summary>
    public SiblingSet? Set { get; init; }

    /// <summary>The events that the sender had seen, if the state is all that it held for the key.</summary>
    public SeenEvents SeenBySender { get; init; } = SeenEvents.None;

    /// <summary>The primary for which this fallback keeps the state.</summary>
    public NodeId? FallbackFor { get; init; }

    /// <summary>Drop and reap only if the state has this hash.</summary>
    public ulong Hash { get; init; }

    /// <summary>Whether to drop only if <see cref="Replica.IsRetired"/>.</summary>
    public bool IfRetired { get; init; }

    /// <summary>The dot of a coordinated write, minted by this call or by an earlier attempt.</summary>
    public Dot Result { get; set; }

    /// <summary>The keys of a multi-key call; null for a single-key call.</summary>
    public PendingKey[]? Keys { get; set; }

    /// <summary>The states to merge into those keys.</summary>
    public ImmutableArray<KeyState> States { get; init; } = [];

    /// <summary>Whether the call was already waiting at the previous slow-fetch notification.</summary>
    public bool HasWaited { get; set; }

    /// <summary>Returns the call's incoming state with this number for one of its keys; null past the last.</summary>
    public SiblingSet? StateAt(int keyIndex, int number) =>
        Batch?.Keys[keyIndex].PeerStates is { } peerStates ? peerStates.ElementAtOrDefault(number)
        : number > 0 ? null
        : States.IsEmpty ? Set
        : States[keyIndex].Set;

    public bool Carries(PendingKey key, SiblingSet state)
    {
        var keyIndex = Keys is null ? 0 : Array.IndexOf(Keys, key);
        return Batch?.Keys[keyIndex].PeerStates.Contains(state) ?? StateAt(keyIndex, 0) == state;
    }

    public bool HasFetched(SiblingSet state) => _fetched?.Contains(state) == true;

    public void OnFetched(SiblingSet state) => (_fetched ??= []).Add(state);

    /// <summary>Removes a multi-key call that was refused at one key from the queues of all its keys.</summary>
    public void Withdraw()
    {
        foreach (var key in Keys ?? [])
            key.Waiting.Remove(this);
    }

    /// <summary>Resets the progress of <c>IsFirstInAllQueues</c>, because one of the keys is busy again.</summary>
    public void ResetScan() => _headOfQueues = 0;

    /// <summary>
    /// Whether the call is first in the queue of each of its <see cref="Keys"/>. A key that passed is not checked again until
    /// <c>ResetScan</c> is called.
    /// </summary>
    public bool IsFirstInAllQueues()
    {
        while (_headOfQueues < Keys!.Length && Keys[_headOfQueues].IsFree && Keys[_headOfQueues].Waiting[0] == this)
            _headOfQueues++;
        return _headOfQueues == Keys.Length;
    }
}

/// <summary>
/// A key with work in progress. At most one read-merge-write runs at a time; calls that arrive meanwhile wait, and are then
/// applied together. Owned by one <see cref="Replica"/>.
/// </summary>
internal sealed class PendingKey(BucketKey key)
{
    public BucketKey Key { get; } = key;

    /// <summary>The stored state; null while it is being loaded.</summary>
    public SiblingSet? StoredState { get; set; }

    /// <summary>The state being written; null if there is no write in flight.</summary>
    public SiblingSet? Storing { get; set; }

    public CellFetch? Fetch { get; set; }

    /// <summary>Whether it is not being read, written or fetched.</summary>
    public bool IsFree => StoredState is not null && Storing is null && Fetch is null;

    /// <summary>The other keys of the write in flight.</summary>
    public PendingKey[] StoredWith { get; set; } = [];

    /// <summary>Whether the coordinators have received the write in flight, because it is logged or proposed.</summary>
    public bool IsMintReported { get; set; }

    /// <summary>The calls that the write in flight completes.</summary>
    public List<PendingCall> InFlight { get; } = [];

    /// <summary>The calls that wait for the load or for the write in flight.</summary>
    public List<PendingCall> Waiting { get; } = [];

    /// <summary>The primaries for which the write in flight is kept as a hint.</summary>
    public IReadOnlyList<NodeId> FallbackFor => InFlight.Exists(static call => call.FallbackFor is not null)
        ? [.. InFlight.Select(call => call.FallbackFor).OfType<NodeId>().Distinct()]
        : [];

    /// <summary>
    /// Whether a call may join the calls in flight. A proposal may be discarded, so it is shared only by plain writes.
    /// </summary>
    public bool CanShareStore(PendingCall call) =>
        InFlight.Count == 0 || call.Kind == CallKind.Read
        || (InFlight[0].IsProposal == call.IsProposal && (!call.IsProposal || (InFlight[0].Batch ?? call.Batch) is null));

    /// <summary>Whether the state is the one to drop, and no call in flight keeps it for a primary again.</summary>
    public bool MayDrop(SiblingSet held, PendingCall drop) =>
        !held.IsEmpty && held.Hash == drop.Hash && !InFlight.Exists(other => other.FallbackFor is not null);

    /// <summary>Removes and returns the waiting calls that need the stored state. Merges stay.</summary>
    public List<PendingCall> TakeAllButMerges()
    {
        var taken = Waiting.FindAll(call => call.Kind != CallKind.Merge);
        Waiting.RemoveAll(call => call.Kind != CallKind.Merge);
        return taken;
    }
}
