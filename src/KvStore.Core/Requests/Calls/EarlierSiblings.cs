using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Causality;

namespace KvStore.Core.Calls;

/// <summary>
/// The visible siblings of a string other than the latest one. Commands do not see them, but those that move or copy the key take
/// them along. Immutable.
/// <para>Invariant: there is at least one, and the oldest comes first.</para>
/// </summary>
internal sealed class EarlierSiblings
{
    private EarlierSiblings(IEnumerable<RestoredValue> values)
    {
        Values = [.. values];
        Invariant.Check(!Values.IsEmpty);
    }

    public ImmutableArray<RestoredValue> Values { get; }

    /// <summary>The total size of the values.</summary>
    public long Bytes => Values.Sum(static value => (long)value.Bytes.Length);

    /// <summary>Returns those of a state that has several visible siblings.</summary>
    public static EarlierSiblings Of(SiblingSet state, ConflictPolicy policy, long wallMilliseconds) => new(
        SiblingView.ToCopy(state, policy, wallMilliseconds).SkipLast(1)
            .Select(static sibling => new RestoredValue(sibling.Value, sibling.ExpiresAt)));

    /// <summary>Reads all remaining fields. Returns null if there are none.</summary>
    public static EarlierSiblings? Read(ref FieldReader fields)
    {
        var values = new List<RestoredValue>();
        while (fields is { IsValid: true, IsDone: false }) values.Add(new RestoredValue(fields.Bytes(), fields.Time()));
        return values.Count == 0 ? null : new EarlierSiblings(values);
    }

    /// <summary>Writes the last fields of a message. Needs cluster version 7.</summary>
    public void Write(FieldBuffer fields)
    {
        foreach (var (bytes, expiresAt) in Values)
        {
            fields.Bytes(bytes.Span);
            fields.Count(expiresAt);
        }
    }

    /// <summary>Gives all of them an expiry, or none for 0.</summary>
    public EarlierSiblings WithExpiry(long expiresAt) => new(Values.Select(value => value with { ExpiresAt = expiresAt }));

    /// <summary>Gives an expiry to those that have none.</summary>
    public EarlierSiblings WithDefaultExpiry(long expiresAt) =>
        new(Values.Select(value => value.ExpiresAt == 0 ? value with { ExpiresAt = expiresAt } : value));
}
