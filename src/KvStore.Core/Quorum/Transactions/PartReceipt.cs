using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Transactions;

/// <summary>What a leader must know of a part that it has prepared, in order to commit it by its id. Thread-safe.</summary>
internal sealed class PartReceipt(ulong stamp, ImmutableArray<PartReceipt.Change> changes)
{
    private volatile PreferenceList? _holders;

    public ulong Stamp => stamp;

    public ImmutableArray<Change> Changes => changes;

    /// <summary>The preference list whose primaries have all stored the part; null until the last one has.</summary>
    public PreferenceList? Holders
    {
        get => _holders;
        set => _holders = value;
    }

    /// <summary>What the commit does to a key.</summary>
    /// <param name="Key">The key.</param>
    /// <param name="Exists">Whether it has a value afterwards.</param>
    /// <param name="Hash">The hash of its new state.</param>
    public readonly record struct Change(BucketKey Key, bool Exists, ulong Hash);
}
