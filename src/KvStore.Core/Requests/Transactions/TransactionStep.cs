using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// The request of a <see cref="TransactionStep"/>. The numbers are sent between nodes. Those from <see cref="Prepare"/> belong to
/// transactions that a log decides, and need cluster version 5. The others, except for the two that wait, belong to the sloppy
/// commit of releases 0.3.0 and 0.4.0.
/// </summary>
internal enum StepKind : byte
{
    /// <summary>Checks that a part can run, and stores its reservation.</summary>
    Reserve = 0,

    /// <summary>Runs the deciding part and records the commit, unless an abort is recorded.</summary>
    Decide = 1,

    /// <summary>Repairs and returns the recorded decision, or records an abort if there is none.</summary>
    Resolve = 2,

    /// <summary>Runs a reserved part and ends its reservation.</summary>
    Commit = 3,

    /// <summary>Ends a reservation without running its part.</summary>
    Abort = 4,

    /// <summary>Returns whether a reservation still exists. If not, repairs the replicas that believe so.</summary>
    Inspect = 5,

    /// <summary>Removes a decision that no reservation needs any more.</summary>
    Forget = 6,

    /// <summary>Does nothing, once the key is not reserved.</summary>
    AwaitRead = 7,

    /// <summary>Like <see cref="AwaitRead"/>, and leaves time for a plain write before the next reservation.</summary>
    AwaitWrite = 8,

    /// <summary>Like <see cref="Reserve"/>, but fails if a key is reserved.</summary>
    TryReserve = 9,

    /// <summary>Like <see cref="Decide"/>, for keys that the transaction has reserved itself. From cluster version 5.</summary>
    DecideReserved = 10,

    /// <summary>Waits for a part's keys, runs it, and stores its result in a reservation on a majority.</summary>
    Prepare = 11,

    /// <summary>Like <see cref="Prepare"/>, but fails if another transaction has a key, or is next in line for it.</summary>
    TryPrepare = 12,

    /// <summary>Runs a part and stores nothing. Fails if another transaction has reserved a key.</summary>
    Read = 13,

    /// <summary>Ends the transaction's reservations up to a round, and applies the result that its decision names.</summary>
    Finish = 14,

    /// <summary>Stores a decision in the deciding log, unless it has one. It is sent as a request on that log's rows.</summary>
    Propose = 15,
}

/// <summary>
/// A request of the transaction protocol. It is sent as a command on a key of the user's bucket, so it has that bucket's leader,
/// quorum and protection against repetition. Only nodes may send it. Immutable.
/// </summary>
internal sealed record TransactionStep(StepKind Kind, RequestId Transaction)
{
    /// <summary>The round of a <see cref="StepKind.Finish"/> that ends all of a transaction's reservations.</summary>
    public const int LastRound = int.MaxValue;

    public TransactionStep(StepKind kind, TransactionName name)
        : this(kind, name.Id) => Name = name;

    /// <summary>Set if <see cref="IsDecidedByLog"/>.</summary>
    public TransactionName Name { get; }

    /// <summary>Orders a transaction's steps, which may arrive late. A reservation replaces those of lower rounds.</summary>
    public int Round { get; init; }

    /// <summary>For a part: the bucket's creation epoch, so that no transaction spans the emptying of its bucket.</summary>
    public RingEpoch BucketEpoch { get; init; }

    /// <summary>The proposed or chosen decision. For a part, it may omit the stamps of other partitions.</summary>
    public TransactionDecision Decision { get; init; } = TransactionDecision.Abort;

    /// <summary>For <see cref="StepKind.Finish"/>: whether a reservation may be on fewer than a majority.</summary>
    public bool IsRecovery { get; init; }

    /// <summary>For a reservation that no log decides: a key in the deciding partition.</summary>
    public Key Decider { get; init; }

    /// <summary>For <see cref="StepKind.Inspect"/>: the keys that the part changes.</summary>
    public IReadOnlyList<Key> ChangedKeys { get; init; } = [];

    /// <summary>For a reservation or a decision: the part's encoded commands.</summary>
    public ReadOnlyMemory<byte> Commands { get; init; }

    public bool HasPart => Kind is StepKind.Reserve or StepKind.TryReserve or StepKind.Decide or StepKind.DecideReserved
        or StepKind.Prepare or StepKind.TryPrepare or StepKind.Read;

    public bool IsDecidedByLog => Kind >= StepKind.Prepare;

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(Commands.Length + Decider.Length + 64);
        fields.Number(InvocationFormat.TransactionStep);
        fields.Number((byte)Kind);
        if (IsDecidedByLog)
        {
            Name.Write(fields);
            fields.Count(Round);
            fields.Epoch(BucketEpoch);
            Decision.Write(fields);
            fields.Flag(IsRecovery);
        }
        else
        {
            fields.Number(Transaction.Session);
            fields.Number(Transaction.Sequence);
        }

        if (Kind is StepKind.Reserve or StepKind.TryReserve) fields.Bytes(Decider.Span);
        if (Kind is StepKind.Inspect) fields.Keys(ChangedKeys);
        fields.Bytes(Commands.Span);
        return fields.Written;
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static TransactionStep? Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        fields.Require(fields.Number() == InvocationFormat.TransactionStep);
        var kind = (StepKind)fields.Count((long)StepKind.Finish);
        var step = kind >= StepKind.Prepare
            ? new TransactionStep(kind, TransactionName.Read(ref fields))
            {
                Round = (int)fields.Count(LastRound),
                BucketEpoch = fields.Epoch(),
                Decision = TransactionDecision.Read(ref fields),
                IsRecovery = fields.Flag(),
                Commands = fields.Bytes(),
            }
            : new TransactionStep(kind, new RequestId(fields.Number(), fields.Number()))
            {
                Decider = kind is StepKind.Reserve or StepKind.TryReserve ? fields.Key() : default,
                ChangedKeys = kind is StepKind.Inspect ? fields.Keys() : [],
                Commands = fields.Bytes(),
            };
        return fields.IsDone ? step : null;
    }

    public override string ToString() =>
        Kind == StepKind.Finish ? $"{Kind} {Transaction} round {Round}: {Decision}" : $"{Kind} {Transaction} round {Round}";
}
