using System.Security.Cryptography;

namespace KvStore.Cli.Exports;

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

    /// <summary>The number of kept keys whose value may be from before the import.</summary>
    public long Unsure { get; init; }

    /// <summary>The number of kept keys that a client has deleted, or has replaced between two parts.</summary>
    public long Deleted { get; init; }

    /// <summary>The kept keys that are absent, and that a client may have deleted.</summary>
    public AbsentKeys Absent { get; init; }

    /// <summary>The time since which the keys after <see cref="Done"/> may have been sent, in Unix milliseconds.</summary>
    public long SentSince { get; init; }

    /// <summary>Whether this run writes the absent keys that another has left out. It ends at <see cref="Sent"/>.</summary>
    public bool AddsAbsent { get; init; }

    /// <summary>The number of keys before the first of those absent keys.</summary>
    public long Skipped { get; init; }

    /// <summary>The number of keys, in the order of writing, that are fully processed.</summary>
    public long Done => Skipped + Keys + Expired + Kept;

    public ImportPosition ForAbsentKeys() =>
        new(Session, Began, 0, 0, 0, 0) { Sorted = Sorted, Skipped = Absent.From, Sent = Absent.Until, AddsAbsent = true };

    public static ImportPosition Beginning(long now) =>
        new(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1, now, 0, 0, 0, 0);
}

/// <summary>The number of some keys, and the range in the order of writing that contains them.</summary>
internal readonly record struct AbsentKeys(long Count, long From, long Until)
{
    public AbsentKeys With(long index) => new(Count + 1, Count == 0 ? index : From, index + 1);
}
