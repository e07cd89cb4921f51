using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Calls;

/// <summary>One replica's page of the keys of a bucket in a partition.</summary>
/// <param name="Keys">All keys from the requested position up to but excluding <paramref name="Next"/>, in scan order.</param>
/// <param name="Next">The position at which the scan resumes; null at the end of the partition.</param>
internal sealed record KeyPage(ImmutableArray<Key> Keys, ScanPosition? Next)
{
    /// <summary>The reply to a <see cref="StoredRange"/>, which replaces the other fields.</summary>
    public StoredPage? Stored { get; init; }
}

/// <summary>A key in the merged pages of the queried replicas.</summary>
/// <param name="Key">The key.</param>
/// <param name="IsAgreed">Whether all of them listed it; otherwise a read of the key decides.</param>
internal readonly record struct ListedKey(Key Key, bool IsAgreed);

/// <summary>The outcome of a listing.</summary>
/// <param name="Result">Whether enough replicas replied.</param>
/// <param name="Keys">The keys in scan order; empty on failure.</param>
/// <param name="Next">The position at which the scan resumes; null after the last partition.</param>
internal sealed record ListOutcome(GetResult Result, ImmutableArray<ListedKey> Keys, ScanPosition? Next)
{
    /// <summary>The merged reply to a <see cref="StoredRange"/>, which replaces the keys and the position.</summary>
    public StoredPage? Stored { get; init; }
}
