using System.Buffers.Binary;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Storage.Format;
using KvStore.Storage.Repairs;

namespace KvStore.Node.Repair;

/// <summary>
/// One pass over a node's files. It reads the tables, and then has the commit log and the manifest replaced from memory. Its
/// steps block on the disk. Owned by the <see cref="ScrubActor"/>; not thread-safe.
/// </summary>
internal sealed class Scrub(NodeDisk disk, ScrubRecord start, bool isRequested)
{
    /// <summary>The rate of a scheduled scrub on an idle node, at which it reads 1 TiB in 18 hours.</summary>
    private const long BytesPerSecond = 16 << 20;

    private const int StepBytes = 256 << 10;

    /// <summary>Even a node that is always busy must finish.</summary>
    private const double MinShare = 0.125;

    private static readonly TimeSpan FlushPause = TimeSpan.FromMilliseconds(100);

    private readonly TableScrub _tables = disk.Store.Repair.Scrub(start.NextTable);
    private SequenceNumber? _renewsThrough;

    /// <summary>The first renewal makes the spare segment current, whose header is as old as the one that it retires.</summary>
    private int _renewals = 2;

    public long ReadBytes { get; private set; }

    public long RemainingBytes => _tables.RemainingBytes;

    /// <summary>Writes the record if the engine has room. Without it, a restart only repeats some work.</summary>
    public static WriteResult Save(LsmStore store, ScrubRecord record) =>
        store.Submit(new WriteBatch().Put(DataKeys.Scrub, record.ToBytes()), static _ => { });

    /// <summary>Does one step. Returns the delay before the next, or null after the last.</summary>
    public TimeSpan? Step()
    {
        if (_tables.Position is not { } table) return Renew();
        var bytes = _tables.Step(StepBytes);
        ReadBytes += bytes;
        if (_tables.Position is { } next && next != table) Save(disk.Store, start with { NextTable = next });
        return isRequested ? disk.Pace.Take(PacedWork.Scan, bytes) : ScheduledTimeFor(bytes);
    }

    /// <summary>Returns how long a scheduled scrub takes to read this much.</summary>
    public TimeSpan ScheduledTimeFor(long bytes) =>
        TimeSpan.FromSeconds(bytes / (BytesPerSecond * Math.Max(MinShare, disk.Pace.Share)));

    private TimeSpan? Renew()
    {
        if (disk.Store.Statistics().DiskIsFull) return null;
        if (_renewsThrough is null && Save(disk.Store, start with { NextTable = 0 }) is { IsDone: true } saved)
            _renewsThrough = saved.Sequence;
        if (_renewsThrough is not { } through || !disk.Store.Repair.TryRenewLogAndManifest(through)) return FlushPause;
        _renewsThrough = null;
        return --_renewals > 0 ? TimeSpan.Zero : null;
    }
}

/// <summary>The stored progress of a node's scrub, so that restarts neither postpone nor repeat it.</summary>
/// <param name="BeganAt">When the last scrub began, or the node first started, in milliseconds since 1970.</param>
/// <param name="NextTable">The number of the table at which it continues; 0 if it has ended.</param>
internal readonly record struct ScrubRecord(long BeganAt, ulong NextTable)
{
    private const int Size = sizeof(long) + sizeof(ulong);

    public static ScrubRecord? Read(byte[]? bytes) => bytes is { Length: Size }
        ? new(BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(sizeof(long))))
        : null;

    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        BinaryPrimitives.WriteInt64BigEndian(bytes, BeganAt);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(sizeof(long)), NextTable);
        return bytes;
    }
}
