using KvStore.Backups.Full;
using KvStore.Storage;

namespace KvStore.Backups.Continuous;

/// <summary>
/// One node's part of a round: seals the cut, and stores the log up to it. Nothing counts until the follower commits it, which
/// it does only after <see cref="Copy"/> has ended.
/// </summary>
internal sealed class LogPull(LogRun run, Moment cut, bool wasInterrupted, RingReader ringIn)
{
    /// <summary>Bounds the work that is repeated if the follower stops while it catches up.</summary>
    private const int MaxChunks = 16;

    private readonly List<(LogChunk Chunk, LogHead Head)> _stored = [];
    private readonly List<ArchiveEvent> _events = [];
    private DiskScan? _scan;
    private bool _hasData;

    public LogRun Run => run;

    public LogSeal? Seal { get; private set; }

    public bool IsSealed => _stored is [.., { Chunk.Sealed: not null }];

    public bool IsBehind => _stored.Count == MaxChunks && !IsSealed;

    /// <summary>Whether it has reached the cut, and found no data on the way.</summary>
    public bool IsQuiet => IsSealed && !_hasData;

    public IReadOnlyList<ArchiveEvent> Events => _events;

    public bool IsLost { get; private set; }

    public string? Problem { get; private set; }

    public async Task<LogPull> Copy(ILogSource source, BackupWriter writer, FollowOptions options, CancellationToken cancelled)
    {
        try
        {
            var seal = Seal = await source.Seal(run.Node, cut.Stamp, cancelled);
            IsLost = seal.DataSet != run.DataSet || seal.Sequence < run.Head.Sequence
                || (wasInterrupted && !await LogCopier.Continues(source, writer.Catalog.Reader!, run, cancelled));
            for (var head = run.Head; !IsLost && head.Sequence < seal.Sequence && _stored.Count < MaxChunks;)
            {
                if (await LogCopier.Next(source, writer.Catalog.Reader!, head, seal, cancelled) is not { } next)
                {
                    IsLost = true;
                    break;
                }
                var name = LogIndex.ChunkName(writer.Catalog.OpenPage, run.Node, next.Head.Sha256);
                writer.Upload(name, next.Chunk);
                _events.AddRange(options.EventsIn?.Invoke(next.Entries.ToArray(), head.Mark) ?? []);
                _scan ??= new DiskScan(run.States is [.., var last] ? last : AssumedState(seal, next.Entries), ringIn);
                _scan.Read(next.Entries, head.Mark);
                _hasData = _hasData || !IdleProbe.IsQuiet(next.Entries);
                head = next.Head;
                var chunk = new LogChunk(name, next.Chunk.Length, head.Sha256)
                {
                    Run = run.Id,
                    Through = head.Reached,
                    ImageBytes = next.ImageBytes,
                };
                _stored.Add((head.Sequence >= seal.Sequence ? chunk with { Sealed = cut } : chunk, head));
            }
            if (IsLost) Problem = "It no longer has the rest of its log, and needs a new base.";
        }
        catch (DestinationLostException)
        {
            // The next round ends the follower.
        }
        catch (Exception problem) when (problem is NodeUnavailableException or BackupException or StorageException)
        {
            Problem = problem.Message;
        }
        return this;
    }

    public Catalog AddTo(Catalog catalog)
    {
        var next = _stored.Aggregate(catalog, (sum, stored) => sum.Append(stored.Chunk, stored.Head));
        if (_scan is { } scan) next = next.WithStates(run, scan.States, [.. scan.Rings, Seal!.Ring]);
        return next.Close(one => IsLost && one.Id == run.Id);
    }

    /// <summary>A run of release 0.4.0 has no states. The seal and the next ring in the log stand in for the first.</summary>
    private DiskState AssumedState(LogSeal seal, ReadOnlyMemory<byte> entries)
    {
        var assumed = new DiskState(run.Sealed?.Stamp ?? 0, seal.Ring.Epoch, PartitionSet.Of(seal.WholePartitions), default);
        var trial = new DiskScan(assumed, ringIn);
        trial.Read(entries, run.Head.Mark);
        return trial.Rings is [var nearest, ..] ? assumed with { Epoch = nearest.Epoch } : assumed;
    }
}
