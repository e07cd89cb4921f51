using KvStore.Core.Buckets;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>A command on keys of several partitions, from its arrival until its reply. Owned by its lane.</summary>
internal sealed class LaneCall(
    BucketDefinition bucket, ParsedCommand command, Invocation invocation, CommandOrigin? origin, CancellationToken cancelled)
    : TaskCompletionSource<Outcome<Reply>>
{
    public BucketDefinition Bucket => bucket;

    public ParsedCommand Command => command;

    public Invocation Invocation => invocation;

    public CommandOrigin? Origin => origin;

    /// <summary>
    /// All keys of a <see cref="ScatterCommand"/>. Otherwise the declared keys, except for numbers, which some programs pass in
    /// KEYS. Others are fetched on use.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> LikelyKeys => command is ScatterCommand
        ? command.KeysIn(invocation)
        : command.KeysIn(invocation).Where(static key => key.Span.IndexOfAnyExceptInRange((byte)'-', (byte)'9') >= 0);

    public CancellationToken Cancelled => cancelled;

    /// <summary>Whether it has listed keys or used very many, and so may have outlasted the request timeout.</summary>
    public bool RunsLong { get; set; }

    public bool IsCancelled => cancelled.IsCancellationRequested;

    public long ArrivedAt { get; init; }

    public ReplyMemory? Memory { get; } = ReplyMemory.Current;

    /// <summary>The size of the reply for which <see cref="Memory"/> is reserved.</summary>
    public long ReservedBytes { get; set; }

    /// <summary>The sequence and the keys by which later calls find its lane.</summary>
    public List<object> Claims { get; } = [];

    /// <summary>
    /// Only a leader advances the marks that WATCH compares, and applies a default TTL, after each command. The cluster port's
    /// rule on slots applies to a whole evaluation. A <see cref="ScatterCommand"/> depends on none of these. A whole
    /// transaction counts as a use of its keys, or does not.
    /// </summary>
    public bool RunsAlone { get; set; } = origin is { IsInspection: true }
        || (command is not ScatterCommand
            && (command is Transaction || bucket.DefaultTtl is not null || origin is { KeepsSlots: true }));
}
