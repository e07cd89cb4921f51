using System.Text.Json.Serialization;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Backups.Continuous;

/// <summary>An unbroken part of one node's commit log in the archive. Immutable.</summary>
/// <param name="Id">Unique in the archive.</param>
/// <param name="Node">The node.</param>
/// <param name="DataSet">The node's data set, within which sequence numbers are unique.</param>
/// <param name="Head">Where the next chunk continues.</param>
internal sealed record LogRun(long Id, NodeId Node, ulong DataSet, LogHead Head)
{
    /// <summary>The stamp of its first base's cut; 0 if an earlier release has begun it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Began { get; init; }

    /// <summary>The highest stamp of which it has anything.</summary>
    [JsonIgnore]
    public long Reached => Math.Max(Began, Math.Max(Head.Mark.Stamp, Sealed?.Stamp ?? 0));

    /// <summary>The newest cut of which the run has all entries.</summary>
    public Moment? Sealed { get; init; }

    /// <summary>Whether the node has lost the rest of the log, or has left the cluster.</summary>
    public bool IsClosed { get; init; }

    /// <summary>The checkpoints onto which the run can be replayed, oldest first.</summary>
    public IReadOnlyList<LogBase> Bases { get; init; } = [];

    /// <summary>The stored size of the chunks since the newest base, without their images.</summary>
    public long BytesSinceBase { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ImageBytesSinceBase { get; init; }

    /// <summary>The node's states up to the head, oldest first. Empty if release 0.4.0 wrote the catalog.</summary>
    public IReadOnlyList<DiskState> States { get; init; } = [];

    /// <summary>The lowest stamp from which more chunks, or a first base, can extend what the run serves.</summary>
    [JsonIgnore]
    public long IncompleteFrom => Bases is [var oldest, ..]
        ? Math.Max(oldest.Cut.Stamp, Sealed?.Stamp ?? 0)
        : States.Select(state => state.Stamp).FirstOrDefault();

    public bool Serves(long stamp) => Bases.Count > 0 && Bases[0].Cut.Stamp <= stamp && Sealed?.Stamp >= stamp;

    public LogRun With(LogChunk chunk, LogHead head) => this with
    {
        Head = head,
        Sealed = chunk.Sealed ?? Sealed,
        BytesSinceBase = BytesSinceBase + chunk.Bytes - chunk.ImageBytes,
        ImageBytesSinceBase = ImageBytesSinceBase + chunk.ImageBytes,
    };

    /// <summary>Appends states. They replace those from their first stamp on.</summary>
    public LogRun With(IReadOnlyList<DiskState> states) =>
        this with { States = [.. States.Where(state => state.Stamp < states[0].Stamp), .. states] };

    /// <summary>Forgets the states that no stamp from a given one on needs. An open run always keeps its last.</summary>
    public LogRun WithStatesFrom(long stamp) => this with
    {
        States = IsClosed && Sealed?.Stamp < stamp ? [] : [.. States.Skip(States.Count(state => state.Stamp <= stamp) - 1)],
    };
}

/// <summary>The last sequence number of a run, its last chunk's checksum (empty at first), and its last mark.</summary>
internal sealed record LogHead(ulong Sequence, string Sha256, CutMark Mark)
{
    /// <summary>The sequence number before that mark, or 0. The node keeps its log from there, so it can be compared.</summary>
    public ulong BeforeMark { get; init; }

    /// <summary>How many bytes the run has of the image that follows the last sequence number.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ImageOffset { get; init; }

    /// <summary>The last sequence number of which the run has anything. A part of an image belongs to the next record.</summary>
    [JsonIgnore]
    public ulong Reached => ImageOffset > 0 ? Sequence + 1 : Sequence;
}

/// <param name="Backup">The backup that has the checkpoint.</param>
/// <param name="Cut">That backup's cut, which is the first that the base serves.</param>
/// <param name="Page">The first index page that lists a chunk after the checkpoint.</param>
/// <param name="Bytes">The checkpoint's size.</param>
internal sealed record LogBase(string Backup, Moment Cut, long Page, long Bytes);
