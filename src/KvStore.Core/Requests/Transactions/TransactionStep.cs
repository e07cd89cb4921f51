using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>The request of a <see cref="TransactionStep"/>. The numbers are sent between nodes, and never reused.</summary>
internal enum StepKind : byte
{
    /// <summary>Replicates the key for a plain read, once it is not reserved.</summary>
    AwaitRead = 7,

    /// <summary>Does nothing, once the key is not reserved. A plain write follows.</summary>
    AwaitWrite = 8,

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

    /// <summary>Set unless <see cref="IsWait"/>.</summary>
    public TransactionName Name { get; }

    /// <summary>Orders a transaction's steps, which may arrive late. A reservation replaces those of lower rounds.</summary>
    public int Round { get; init; }

    /// <summary>For a part: the bucket's creation epoch, so that no transaction spans the emptying of its bucket.</summary>
    public RingEpoch BucketEpoch { get; init; }

    /// <summary>The proposed or chosen decision. For a part, it may omit the stamps of other partitions.</summary>
    public TransactionDecision Decision { get; init; } = TransactionDecision.Abort;

    /// <summary>For <see cref="StepKind.Finish"/>: whether a reservation may be on fewer than a majority.</summary>
    public bool IsRecovery { get; init; }

    /// <summary>For a part: its encoded commands.</summary>
    public ReadOnlyMemory<byte> Commands { get; init; }

    public bool HasPart => Kind is StepKind.Prepare or StepKind.TryPrepare or StepKind.Read;

    /// <summary>Whether it only waits for a key, and belongs to no transaction.</summary>
    public bool IsWait => Kind is StepKind.AwaitRead or StepKind.AwaitWrite;

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(Commands.Length + 64);
        fields.Number(InvocationFormat.TransactionStep);
        fields.Number((byte)Kind);
        if (IsWait)
        {
            fields.Number(Transaction.Session);
            fields.Number(Transaction.Sequence);
        }
        else
        {
            Name.Write(fields);
            fields.Count(Round);
            fields.Epoch(BucketEpoch);
            Decision.Write(fields);
            fields.Flag(IsRecovery);
        }
        fields.Bytes(Commands.Span);
        return fields.Written;
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static TransactionStep? Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        fields.Require(fields.Number() == InvocationFormat.TransactionStep);
        var kind = (StepKind)fields.Count((long)StepKind.Finish);
        fields.Require(Enum.IsDefined(kind));
        var step = kind >= StepKind.Prepare
            ? new TransactionStep(kind, TransactionName.Read(ref fields))
            {
                Round = (int)fields.Count(LastRound),
                BucketEpoch = fields.Epoch(),
                Decision = TransactionDecision.Read(ref fields),
                IsRecovery = fields.Flag(),
                Commands = fields.Bytes(),
            }
            : new TransactionStep(kind, new RequestId(fields.Number(), fields.Number())) { Commands = fields.Bytes() };
        return fields.IsDone ? step : null;
    }

    public override string ToString() =>
        Kind == StepKind.Finish ? $"{Kind} {Transaction} round {Round}: {Decision}" : $"{Kind} {Transaction} round {Round}";
}
