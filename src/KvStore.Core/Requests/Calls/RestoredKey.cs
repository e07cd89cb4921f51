using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Calls;

/// <summary>
/// A key's content in a backup, without anything specific to the source cluster: no dots, clocks or ballots.
/// </summary>
/// <param name="Key">The key.</param>
/// <param name="Values">Its siblings, the latest last. None for a strong key that was deleted.</param>
/// <param name="Version">The version of a strong key; 0 for any other key.</param>
internal sealed record RestoredKey(Key Key, ImmutableArray<RestoredValue> Values, ulong Version = 0)
{
    /// <summary>The members of an object; null for strings. An object has one empty value, which carries its expiry.</summary>
    public RestoredPart? Part { get; init; }

    /// <summary>Whether this is the entire key rather than one of several parts.</summary>
    public bool IsWhole => Part is null or { IsFirst: true, IsLast: true };

    /// <summary>The size that the value limit applies to: that of the longest string or member.</summary>
    public long LargestValue => Part?.Members.Longest
        ?? (Values is [var only] ? only.Bytes.Length : Values.DefaultIfEmpty().Max(static value => value.Bytes.Length));

    /// <summary>The size of the key and all its values.</summary>
    public long Bytes => Key.Length + (Part?.Members.Bytes ?? 0)
        + (Values is [var only] ? only.Bytes.Length : Values.Sum(static value => (long)value.Bytes.Length));

    /// <summary>
    /// Returns the request id for writing one value. It is the same in every attempt, so readers see the value once even if two
    /// leaders have written it.
    /// </summary>
    internal RequestId RequestOf(int index)
    {
        var (bytes, expiresAt) = Values[index];
        // Equal siblings must get distinct ids. Their indexes are unsuitable, because they shift when another sibling expires.
        var twins = 0;
        foreach (var other in Values.AsSpan(0, index))
            twins += other.ExpiresAt == expiresAt && other.Bytes.Span.SequenceEqual(bytes.Span) ? 1 : 0;
        return new RequestId(
            Mix64.Fold(Mix64.Fold(StableHash.Of(Key.Span), StableHash.Of(bytes.Span)), (ulong)expiresAt) | 1, (ulong)twins + 1);
    }

    /// <summary>Whether a state contains only values that an earlier attempt wrote.</summary>
    internal bool IsAllOf(SiblingSet state)
    {
        var requests = Enumerable.Range(0, Values.Length).Select(RequestOf).ToHashSet();
        return state.Siblings.ToArray().All(sibling => requests.Contains(sibling.Request) && sibling.TouchedAt == default);
    }
}

/// <param name="Bytes">The value.</param>
/// <param name="ExpiresAt">The expiry, in milliseconds since 1970 (UTC); 0 for never.</param>
internal readonly record struct RestoredValue(ReadOnlyMemory<byte> Bytes, long ExpiresAt = 0)
{
    public bool IsPast(long wallMilliseconds) => ExpiresAt != 0 && ExpiresAt <= wallMilliseconds;
}
