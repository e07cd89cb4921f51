using System.Security.Cryptography;
using KvStore.Transfer.Loading;

namespace KvStore.Transfer.Keys;

/// <summary>The progress of an import.</summary>
/// <param name="Session">The session in the request ids of its writes.</param>
/// <param name="Began">The base time for TTLs, in Unix milliseconds.</param>
/// <param name="Keys">The number of keys written.</param>
/// <param name="Rows">The number of values written.</param>
/// <param name="Expired">The number of keys skipped because they had expired.</param>
/// <param name="Kept">The number of keys that were left as they were in the cluster.</param>
internal sealed record ImportPosition(ulong Session, long Began, long Keys, long Rows, long Expired, long Kept)
{
    /// <summary>The buckets of its <see cref="ImportOrder"/>; null if all keys are written in the order of the file.</summary>
    public IReadOnlyList<string>? Sorted { get; init; }

    /// <summary>The <see cref="SendLimit"/>, as a number of keys in the order of writing.</summary>
    public long Sent { get; init; }

    /// <summary>The number of kept keys that a client has deleted, or has replaced between two parts.</summary>
    public long Deleted { get; init; }

    /// <summary>The number of keys, in the order of writing, that are fully processed.</summary>
    public long Done => Keys + Expired + Kept;

    public static ImportPosition Beginning(long now) =>
        new(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1, now, 0, 0, 0, 0);
}
