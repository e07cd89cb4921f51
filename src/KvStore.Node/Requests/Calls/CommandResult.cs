using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Redis.Commands;

namespace KvStore.Node.Calls;

/// <summary>The result of one evaluation of a <see cref="ReceivedCommand"/>.</summary>
/// <param name="Reply">The reply.</param>
/// <param name="Answer">The encoded reply.</param>
/// <param name="Effects">The effects to pass on after the acknowledgment; null if there are none.</param>
internal readonly record struct CommandResult(Reply Reply, ReadOnlyMemory<byte> Answer, CommandEffects? Effects)
{
    /// <inheritdoc cref="IKeyFunction.MissingKeys"/>
    public ImmutableArray<BucketKey> MissingKeys { get; init; } = [];
}

/// <summary>The answer of a command on strong keys whose effects are passed on after the acknowledgment.</summary>
internal sealed record ReplyWithEffects(ReadOnlyMemory<byte> Bytes, CommandEffects Effects) : LogAnswer.Encoded(Bytes);
