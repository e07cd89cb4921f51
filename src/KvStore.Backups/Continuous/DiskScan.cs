using System.Buffers.Binary;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage.Format;

namespace KvStore.Backups.Continuous;

/// <summary>Returns the decided ring in an entry of a node's engine, or null for any other entry.</summary>
internal delegate Ring? RingReader(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>
/// Follows a node's <see cref="DiskState"/> through its log, which has every change, however short. Not thread-safe.
/// <para>Invariant: the stamps of the states ascend.</para>
/// </summary>
/// <param name="first">The state before the first entry.</param>
/// <param name="ringIn">Finds the rings.</param>
internal sealed class DiskScan(DiskState first, RingReader ringIn)
{
    private static readonly byte[] MetaKey = DataKeys.Meta(default), LogKey = new LogKeys(default).State;
    private static readonly byte[] ImageKey = DataKeys.Image(default);

    private readonly List<DiskState> _states = [first];
    private readonly List<Ring> _rings = [];
    private long _stamp = first.Stamp;

    /// <summary>The first state, and one for each stamp that has changed it.</summary>
    public IReadOnlyList<DiskState> States => _states;

    public IReadOnlyList<Ring> Rings => _rings;

    private DiskState Last => _states[^1];

    /// <summary>Reads the next entries, given the last mark before them.</summary>
    public void Read(ReadOnlyMemory<byte> entries, CutMark before)
    {
        _stamp = Math.Max(_stamp, before.Stamp);
        foreach (var entry in LogEntries.In(entries)) Read(entry);
    }

    public void Read(LogEntry entry)
    {
        _stamp = Math.Max(_stamp, entry.Mark?.Stamp ?? 0);
        var rest = entry.Operations.Span;
        while (LogEntries.TryTake(ref rest, out var kind, out var key, out var value))
        {
            if (kind == ValueKind.RangeDelete) DeleteRange(key, value);
            else if (kind != ValueKind.Patch) Write(key, kind == ValueKind.Put ? value : []);
        }
    }

    /// <summary>Returns the partition if the key is that partition's version of a key of partition 0.</summary>
    private static int? PartitionOf(ReadOnlySpan<byte> key, byte[] like) =>
        key is [var space, _, _, var area] && space == like[0] && area == like[3]
            ? BinaryPrimitives.ReadUInt16BigEndian(key[1..])
            : null;

    /// <summary>An empty value stands for a deletion.</summary>
    private void Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (PartitionOf(key, MetaKey) is { } replica)
        {
            var isWhole = ReplicaMetaCodec.TryRead(value, out var meta) && meta.IsCompletePrimary;
            Change(Last with { Whole = Last.Whole.With(replica, isWhole) });
        }
        else if (PartitionOf(key, ImageKey) is { } receiver && !value.IsEmpty)
        {
            Change(Last with { Whole = Last.Whole.With(receiver, false) });
        }
        else if (PartitionOf(key, LogKey) is { } log)
        {
            var isCopying = !value.IsEmpty && LogState.Decode(value.ToArray()) is not { IsComplete: true };
            Change(Last with { Copying = Last.Copying.With(log, isCopying) });
        }
        else if (ringIn(key, value) is { } ring)
        {
            _rings.Add(ring);
            if (ring.Epoch > Last.Epoch) Change(Last with { Epoch = ring.Epoch });
        }
    }

    private void DeleteRange(ReadOnlySpan<byte> begin, ReadOnlySpan<byte> end)
    {
        // Logs are trimmed often, and such a range lies among the longer keys of one area.
        if (begin.Length > MetaKey.Length && begin.CommonPrefixLength(end) >= MetaKey.Length) return;
        var keys = Last.Whole.Members().Select(partition => DataKeys.Meta(new PartitionId(partition)))
            .Concat(Last.Copying.Members().Select(partition => new LogKeys(new PartitionId(partition)).State));
        foreach (var key in keys)
        {
            if (begin.SequenceCompareTo(key) <= 0 && end.SequenceCompareTo(key) > 0) Write(key, []);
        }
    }

    private void Change(DiskState next)
    {
        if (next == Last) return;
        if (Last.Stamp == _stamp) _states[^1] = next;
        else _states.Add(next with { Stamp = _stamp });
    }
}
