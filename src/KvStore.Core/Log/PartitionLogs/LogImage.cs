using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>
/// What travels with an image of a log's rows: the last batch that they contain, which carries the history and the agenda. The
/// source's promise and acceptance stay behind. In the receiver they would duplicate a vote, or lower its own promise.
/// </summary>
/// <param name="Since">The <see cref="LogState.Since"/> of the source's log.</param>
/// <param name="Previous">The position before the batch.</param>
/// <param name="Last">The batch.</param>
internal sealed record LogImage(RingEpoch Since, LogPosition Previous, LogBatch Last)
{
    private const int Format = 1;

    /// <summary>The slot as of which the image has the rows.</summary>
    public ulong Slot => Previous.Slot + 1;

    /// <summary>Describes the stored rows. Returns null if there are none, or if they have gaps.</summary>
    public static LogImage? Of(ILogReader log) => log.ReadState() is { IsComplete: true, Applied.Slot: > 0 } state
        ? new LogImage(state.Since, state.Previous, log.ReadBatch(state.Applied.Slot))
        : null;

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static LogImage? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == Format);
        var since = reader.Epoch();
        var previous = new LogPosition(reader.Number(), reader.Number());
        var last = LogBatch.Decode(reader.Bytes());
        return reader.IsDone && last is not null ? new LogImage(since, previous, last) : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(64 + Last.Encoded.Length);
        fields.Count(Format);
        fields.Epoch(Since);
        fields.Number(Previous.Slot);
        fields.Number(Previous.Offset);
        fields.Bytes(Last.Encoded.Span);
        return fields.Written;
    }
}
