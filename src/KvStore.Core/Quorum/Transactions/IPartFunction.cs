using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>The commands of a transaction in one partition.</summary>
internal interface IPartFunction : IKeyFunction
{
    /// <summary>The keys that its next run needs. The first is the one by which it is routed.</summary>
    ImmutableArray<BucketKey> Keys { get; }

    /// <summary>Whether its last run has executed the commands. If not, it has changed nothing, and its reply says why.</summary>
    bool IsApplied { get; }

    /// <summary>The time that its last run has used, in milliseconds since 1970 (UTC).</summary>
    long Time { get; }

    /// <summary>Returns its encoded commands as a reservation stores them, given the content of its trial run.</summary>
    ReadOnlyMemory<byte> Pin(ReadOnlyMemory<byte> commands, ReadOnlySpan<KeyContent> found);
}

/// <summary>Parses the commands of a part. Returns null if they are invalid.</summary>
/// <param name="commands">The encoded commands.</param>
/// <param name="committed">The part's reservation if the transaction is committed; otherwise null.</param>
internal delegate IPartFunction? ParsePart(ReadOnlyMemory<byte> commands, Reservation? committed);
