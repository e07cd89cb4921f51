using System.Collections.Immutable;
using KvStore.Core.Binary;

namespace KvStore.Core.Transactions;

/// <summary>The numbers are stored, and sent between nodes.</summary>
internal enum DecisionKind : byte
{
    Aborted = 0,
    Committed = 1,

    /// <summary>The log keeps no decisions of that age. The transaction can no longer commit, but may have done so.</summary>
    Expired = 2,
}

/// <summary>The proposed or chosen decision of a transaction across partitions. Immutable.</summary>
/// <param name="Kind">Whether it commits.</param>
/// <param name="Stamps">The reservations whose results take effect. Any other of the transaction is aborted.</param>
/// <param name="Floor">If it has expired: the earliest <see cref="TransactionName.StartedAt"/> that the log accepts.</param>
internal sealed record TransactionDecision(DecisionKind Kind, ImmutableArray<ulong> Stamps, long Floor = 0)
{
    public static readonly TransactionDecision Abort = new(DecisionKind.Aborted, []);

    public static TransactionDecision Commit(ImmutableArray<ulong> stamps) => new(DecisionKind.Committed, stamps);

    public static TransactionDecision Expired(long floor) => new(DecisionKind.Expired, [], floor);

    public static TransactionDecision Read(ref FieldReader fields)
    {
        var kind = (DecisionKind)fields.Count((long)DecisionKind.Expired);
        if (kind != DecisionKind.Committed) return kind == DecisionKind.Aborted ? Abort : Expired(fields.Time());
        var stamps = ImmutableArray.CreateBuilder<ulong>(fields.Items());
        while (stamps.Count < stamps.Capacity) stamps.Add(fields.Number());
        return Commit(stamps.MoveToImmutable());
    }

    public bool Commits(ulong stamp) => Stamps.Contains(stamp);

    public void Write(FieldBuffer fields)
    {
        fields.Number((byte)Kind);
        if (Kind == DecisionKind.Expired) fields.Count(Floor);
        if (Kind != DecisionKind.Committed) return;
        fields.Count(Stamps.Length);
        foreach (var stamp in Stamps) fields.Number(stamp);
    }

    public bool Equals(TransactionDecision? other) =>
        other is not null && (Kind, Floor) == (other.Kind, other.Floor) && Stamps.AsSpan().SequenceEqual(other.Stamps.AsSpan());

    public override int GetHashCode() => (int)Kind + Stamps.Length;

    public override string ToString() => $"{Kind} [{string.Join(' ', Stamps)}]";
}
