namespace KvStore.Commands.Transactions;

/// <summary>The state of a key when a client began to watch it.</summary>
/// <param name="Key">The key.</param>
/// <param name="Mark">A number that differs after each write, even one of the same value.</param>
/// <param name="Exists">Whether the key had a value. Expiry removes a value without changing the mark.</param>
internal readonly record struct WatchedKey(ReadOnlyMemory<byte> Key, ulong Mark, bool Exists)
{
    /// <summary>A key has a version or a stamp, never both.</summary>
    public static WatchedKey Of(ReadOnlyMemory<byte> key, KeyValue current) =>
        new(key, current.Version | current.Stamp, current.Exists);

    /// <summary>
    /// Returns whether the key is unchanged. Reaping a deleted key resets its mark to 0, which does not count as a change.
    /// </summary>
    internal bool IsStill(KeyValue current) =>
        Of(Key, current) is var now && now.Exists == Exists && (now.Mark == Mark || (!Exists && now.Mark == 0));
}
