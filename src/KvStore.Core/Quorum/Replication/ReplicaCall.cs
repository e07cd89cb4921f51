using System.Collections.Immutable;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Transactions;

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
internal sealed class ReplicaCall(CallId id, CallKind kind, RingEpoch epoch)
{
    private int _headOfQueues;
    private RareFields? _rare;

    public CallId Id { get; set; } = id;

    public CallKind Kind { get; set; } = kind;

    public RingEpoch Epoch { get; set; } = epoch;

    /// <summary>The term of the leader that sent the call; none if it has no term.</summary>
    public Term Term { get; set; }

    /// <summary>Whether its change is stored only after another primary has stored it.</summary>
    public bool IsProposal => Kind == CallKind.Coordinate && !Term.IsNone;

    /// <summary>Whether it is proposed even without a change, so that a deposed leader publishes and caches nothing.</summary>
    public bool ProposesMessages => Batch is { Publishes: true } && IsProposal;

    /// <summary>The time at which the coordinator of a write or batch stops waiting.</summary>
    public TimeSpan Deadline => Write?.Deadline ?? Write?.StartBy ?? Batch?.Deadline ?? TimeSpan.MaxValue;

    /// <summary>The write to coordinate.</summary>
    public WriteRequest? Write { get; set; }

    /// <summary>The commands to coordinate in one write.</summary>
    public CommandBatch? Batch { get; set; }

    /// <summary>The replies of the commands whose changes are in the state to merge, or of the batch once it has run.</summary>
    public ImmutableArray<CachedReply> Replies { get; set; } = [];

    /// <inheritdoc cref="Replicated.ReadClocks"/>
    public ImmutableArray<VersionVector> ReadClocks { get; set; }

    public bool IsConditionalMerge => !ReadClocks.IsDefaultOrEmpty;

    public bool IsConditionalWrite => Write is { IsConditional: true };

    /// <summary>The state to merge.</summary>
    public SiblingSet? Set { get; set; }

    /// <summary>The events that the sender had seen, if the state is all that it held for the key.</summary>
    public SeenEvents SeenBySender
    {
        get => _rare?.SeenBySender ?? SeenEvents.None;
        init => Rare.SeenBySender = value;
    }

    /// <summary>The primary for which this fallback keeps the state.</summary>
    public NodeId? FallbackFor
    {
        get => _rare?.FallbackFor;
        set => (value is null ? _rare : Rare)?.FallbackFor = value;
    }

    /// <summary>Drop and reap only if the state has this hash.</summary>
    public ulong Hash
    {
        get => _rare?.Hash ?? 0;
        init => Rare.Hash = value;
    }

    /// <summary>Whether to drop only if <see cref="Replica.IsRetired"/>.</summary>
    public bool IfRetired { get; set; }

    /// <summary>The dot of a coordinated write, minted by this call or by an earlier attempt.</summary>
    public Dot Result { get; set; }

    /// <summary>The keys of a multi-key call; null for a single-key call.</summary>
    public PendingKey[]? Keys { get; set; }

    /// <summary>The states to merge into those keys.</summary>
    public ImmutableArray<KeyState> States
    {
        get => _rare?.States ?? [];
        init
        {
            Rare.States = value;
            Rare.Renames = RenameSet.In(value);
        }
    }

    /// <summary>The renames among the <see cref="States"/>; null if there are none.</summary>
    public RenameSet? Renames => _rare?.Renames;

    /// <summary>Whether the call was already waiting at the previous slow-fetch notification.</summary>
    public bool HasWaited { get; set; }

    /// <inheritdoc cref="Replicated.LacksValue"/>
    public bool LacksValue { get; set; }

    private RareFields Rare => _rare ??= new RareFields();

    /// <summary>Resets everything but the id, kind and epoch, so that an ended call can be reused.</summary>
    public void Clear()
    {
        _rare = null;
        Write = null;
        Batch = null;
        Set = null;
        Keys = null;
        Term = default;
        Result = default;
        Replies = [];
        ReadClocks = default;
        _headOfQueues = 0;
        IfRetired = false;
        HasWaited = false;
        LacksValue = false;
    }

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

    /// <summary>Returns the stored cells of one of a multi-key call's keys; none for any other key.</summary>
    public CellMap StoredCellsOf(BucketKey key) =>
        Array.Find(Keys!, pending => pending.Key == key)?.StoredState!.Cells ?? CellMap.None;

    /// <summary>Whether it is the end of a part, as a leader's step or as a merge.</summary>
    public bool Ends(PreparedPart part)
    {
        var isEnd = Batch?.Part?.Finishes ?? (States is [var first, ..] && PartEnd.In(first.Set) is not null);
        return isEnd && Keys?[0].Key == PartKeys.RecordOf(part.Name.Id);
    }

    public bool HasFetched(SiblingSet state) => _rare?.Fetched?.Contains(state) == true;

    public void OnFetched(SiblingSet state) => (Rare.Fetched ??= []).Add(state);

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

    /// <summary>What a client's write to a primary does not need.</summary>
    private sealed class RareFields
    {
        public SeenEvents SeenBySender { get; set; } = SeenEvents.None;

        public ImmutableArray<KeyState> States { get; set; } = [];

        public RenameSet? Renames { get; set; }

        public NodeId? FallbackFor { get; set; }

        public ulong Hash { get; set; }

        public List<SiblingSet>? Fetched { get; set; }
    }
}
