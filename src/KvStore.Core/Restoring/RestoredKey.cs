using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Restoring;

/// <summary>What a backup says of a key, without anything that names the cluster it came from: no dots, clocks or ballots.</summary>
/// <param name="Key">Which.</param>
/// <param name="Values">Its siblings, the latest last. None for a strong key that was deleted.</param>
/// <param name="Version">Of a strong key; 0 for any other.</param>
public sealed record RestoredKey(Key Key, ImmutableArray<RestoredValue> Values, ulong Version = 0)
{
    /// <summary>Null for strings. An object has one value, without bytes, which says when it expires.</summary>
    public RestoredPart? Part { get; init; }

    /// <summary>Whether it is not one of several parts.</summary>
    public bool IsWhole => Part is null or { IsFirst: true, IsLast: true };

    /// <summary>What the limit on values applies to: a string, a member, or all of a strong object.</summary>
    public long LargestValue =>
        Part is { Members: var members } ? Version > 0 ? members.Bytes : members.Longest : Values.DefaultIfEmpty().Max(static value => value.Bytes.Length);

    /// <summary>Of the key and all its values.</summary>
    public long Bytes => Key.Length + Values.Sum(static value => (long)value.Bytes.Length) + (Part?.Members.Bytes ?? 0);

    /// <summary>
    /// The request that writes one of its values. It is the same at every attempt: where two homes have each written the value, readers are shown it once.
    /// </summary>
    internal RequestId RequestOf(int place)
    {
        var (bytes, expiresAt) = Values[place];
        // Equal siblings stay two. Their places would not do for that: they shift when another sibling expires.
        var twins = Values.Take(place).Count(other => other.ExpiresAt == expiresAt && other.Bytes.Span.SequenceEqual(bytes.Span));
        return new RequestId(Mix64.Fold(Mix64.Fold(StableHash.Of(Key.Span), StableHash.Of(bytes.Span)), (ulong)expiresAt) | 1, (ulong)twins + 1);
    }

    /// <summary>Whether a state has nothing but what an earlier attempt wrote.</summary>
    internal bool IsAllOf(SiblingSet state)
    {
        var requests = Enumerable.Range(0, Values.Length).Select(RequestOf).ToHashSet();
        return state.Siblings.ToArray().All(sibling => requests.Contains(sibling.Request));
    }
}

/// <param name="Bytes">The value.</param>
/// <param name="ExpiresAt">When it goes, in milliseconds since 1970 (UTC); 0 for never.</param>
public readonly record struct RestoredValue(ReadOnlyMemory<byte> Bytes, long ExpiresAt = 0)
{
    public bool IsPast(long wallMilliseconds) => ExpiresAt != 0 && ExpiresAt <= wallMilliseconds;
}
