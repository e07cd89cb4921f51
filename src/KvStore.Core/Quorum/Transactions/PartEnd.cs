using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// Tells a replica to end a transaction's <see cref="PreparedPart"/>. It travels as the state of the part's record, in one
/// message with the results. It is never stored, so no repair can deliver it without them.
/// </summary>
/// <param name="Round">The last round that it ends.</param>
/// <param name="Decision">Names the part whose results must come with it.</param>
internal sealed record PartEnd(int Round, TransactionDecision Decision)
{
    private const byte Format = 2;

    /// <summary>A state needs a dot. This one is never merged.</summary>
    private static readonly Dot Placeholder = new(new Incarnation(new NodeId(0, 1), Tenure: 1), Counter: 1);

    /// <summary>Returns null if the state is not an end.</summary>
    public static PartEnd? In(SiblingSet state)
    {
        if (state.Siblings is not [var only]) return null;
        var fields = new FieldReader(only.Value);
        if (fields.Number() != Format) return null;
        var end = new PartEnd((int)fields.Count(TransactionStep.LastRound), TransactionDecision.Read(ref fields));
        return fields.IsDone ? end : null;
    }

    public SiblingSet ToState()
    {
        var fields = new FieldBuffer();
        fields.Number(Format);
        fields.Count(Round);
        Decision.Write(fields);
        return new SiblingSet(VersionVector.Of(Placeholder), Sibling.OfValue(Placeholder, fields.Written));
    }
}
