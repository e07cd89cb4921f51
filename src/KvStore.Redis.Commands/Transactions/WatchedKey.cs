namespace KvStore.Redis.Commands.Transactions;

/// <summary>The state of a key when a client began to watch it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Mark">A number that differs after each write, even one of the same value.</param>
/// <param name="Exists">Whether the key had a value. Expiry removes a value without changing the mark.</param>
internal readonly record struct WatchedKey(ReadOnlyMemory<byte> Key, ulong Mark, bool Exists)
{
    /// <summary>Whether the client reads all siblings, and so also one that the expiry of a later one hides.</summary>
    public bool SeesHiddenValues { get; init; }

    /// <summary>The number of a hash's fields, or 0 if it is not compared. A field expires without changing the mark.</summary>
    public long Fields { get; init; }

    /// <summary>
    /// Encodes <see cref="Exists"/>, <see cref="SeesHiddenValues"/> and <see cref="Fields"/>. The .NET clients of earlier
    /// releases send 1, and their nodes accept any number.
    /// </summary>
    public long Presence => !Exists ? 0 : SeesHiddenValues ? 1 : 2 + Fields;

    /// <summary>Decodes a <see cref="Presence"/>.</summary>
    public static WatchedKey Of(ReadOnlyMemory<byte> key, ulong mark, long presence) =>
        new(key, mark, Exists: presence != 0) { SeesHiddenValues = presence == 1, Fields = Math.Max(presence, 2) - 2 };

    /// <summary>A key has a version or a stamp, never both.</summary>
    public static WatchedKey Of(ReadOnlyMemory<byte> key, KeyValue current) =>
        new(key, current.Version | current.Stamp, current.Exists);

    /// <summary>
    /// Returns whether the key is unchanged. Reaping a deleted key resets its mark to 0, which does not count as a change.
    /// </summary>
    internal bool IsStill(KeyValue current, long expiryTime)
    {
        var exists = current.Exists || (SeesHiddenValues && current.HasHiddenValue);
        var mark = Of(Key, current).Mark;
        return exists == Exists && (mark == Mark || (!Exists && mark == 0)) && !HasLostFields(current, expiryTime);
    }

    private bool HasLostFields(KeyValue current, long expiryTime) =>
        Fields > 0 && current.Members is { } hash && hash.Count - hash.CountExpired(expiryTime) < Fields;
}
