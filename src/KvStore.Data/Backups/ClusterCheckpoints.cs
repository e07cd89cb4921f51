using System.Collections.Concurrent;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data.Archives;

namespace KvStore.Data.Backups;

/// <summary>
/// A set of checkpoints that together contain every write acknowledged before the first one was taken. Below cluster
/// version 5, there is no <see cref="ClusterCut"/>, and data that moves between nodes could be missed at both ends:
/// <list type="number">
/// <item>A fallback delivers a hint to a primary. Nodes with hints therefore take a checkpoint in an earlier round. A hint that
/// is missing from it has reached its primary before the second round begins.</item>
/// <item>A partition moves to another primary, which requires new ring epochs. All checkpoints must therefore have the same
/// epoch, or they are taken again.</item>
/// </list>
/// </summary>
internal sealed record ClusterCheckpoints(Ring Ring, IReadOnlyList<ClusterCheckpoints.Part> Parts)
{
    internal const int MaxAttempts = 120;

    /// <summary>The number of attempts after which a node that lacks the newest ring is considered disconnected.</summary>
    private const int AttemptsForOneRing = 10;

    public Moment? Cut { get; init; }

    /// <param name="source">The cluster.</param>
    /// <param name="away">Receives the omitted nodes, each with the reason.</param>
    /// <param name="pause">Waits between two attempts.</param>
    /// <param name="cancelled">Cancels the operation.</param>
    /// <returns>Null if no node took a checkpoint.</returns>
    public static async Task<ClusterCheckpoints?> Take(
        IBackupSource source, ConcurrentDictionary<NodeId, string> away, Func<Task> pause, CancellationToken cancelled)
    {
        var (last, attemptsForLast) = (RingEpoch.None, 0);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            away.Clear();
            var members = await source.Members(cancelled);
            List<Part> parts = [.. await Round(members, forHints: true), .. await Round(members, forHints: false)];
            parts.RemoveAll(part => away.ContainsKey(part.Node));
            if (parts.MaxBy(part => part.Checkpoint.Ring.Epoch)?.Checkpoint.Ring is not { } ring) return null;
            parts.RemoveAll(part => !ring.Contains(part.Node));
            var behind = parts.Where(part => !part.Checkpoint.WasTakenAt(ring.Epoch)).Select(part => part.Node)
                .Union(ring.Members.Select(member => member.Id).Except(members)).ToList();
            (last, attemptsForLast) = (ring.Epoch, ring.Epoch == last ? attemptsForLast + 1 : 1);
            if (behind.Count == 0 || attemptsForLast == AttemptsForOneRing)
            {
                foreach (var node in behind) away[node] = $"It does not have ring {ring.Epoch}.";
                return new ClusterCheckpoints(ring, [.. parts.Where(part => !behind.Contains(part.Node))]);
            }
            await pause();
        }
        throw new BackupException(
            $"the ring changed during each of {MaxAttempts} attempts; no backup was made. "
            + "Try again when kv transfers shows no ring change.");

        async Task<IEnumerable<Part>> Round(IEnumerable<NodeId> members, bool forHints) =>
            (await Task.WhenAll(members.Except(away.Keys).Select(node => Ask(node, forHints)))).OfType<Part>();

        async Task<Part?> Ask(NodeId node, bool forHints)
        {
            try
            {
                return await source.Take(node, forHints, cancelled) is { } checkpoint ? new Part(checkpoint, forHints) : null;
            }
            catch (NodeUnavailableException problem)
            {
                away[node] = problem.Message;
                return null;
            }
        }
    }

    internal sealed record Part(Checkpoint Checkpoint, bool IsForHints)
    {
        public CopyLog? Log { get; init; }

        public NodeId Node => Checkpoint.Node;

        /// <summary>As of the end of the <see cref="Log"/>, if there is one.</summary>
        public IReadOnlyList<int> WholePartitions { get; init; } = IsForHints ? [] : Checkpoint.WholePartitions;
    }
}
