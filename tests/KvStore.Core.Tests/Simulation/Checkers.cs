using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Simulation;

/// <summary>
/// Checks a finished run against the guarantees given to clients, without knowledge of the store's internals: I1 no acknowledged
/// write is lost, I2 no phantom, I3 no resurrection, I4 convergence, I5 no dot identifies two writes, I11 a rejected write never
/// appears.
/// </summary>
internal static class Checkers
{
    /// <summary>An upper bound on the difference between any two clocks.</summary>
    private static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(4);

    public static IReadOnlyList<string> Check(SimWorld world)
    {
        var found = new List<string>(world.History.Violations);
        found.AddRange(world.Terms.FindAppliedTwice());
        CheckConvergence(world, found);
        foreach (var read in world.History.Reads)
        {
            CheckNothingRefused(world.History, read, found);
            if (read.Strict)
                CheckRegular(world.History, read, found);
            if (read.Strict && world.Options.Policy == ConflictPolicy.LastWriterWins)
                CheckLatest(world.History, read, found);
        }

        CheckMonotonic(world.History, found);
        if (world.Options.Terms && !world.IsWritable())
            found.Add("I4: the healed cluster takes no write");
        return found;
    }

    /// <summary>Whether a primary still stores a key that has been deleted or expired for a minute, by all clocks.</summary>
    public static bool IsAnythingDead(SimWorld world) => world.Keys.Any(key =>
        world.Node(world.Ring.List.Primaries[0]).Disk.Durable(key)
            .IsDeadAt((long)(world.Now - TimeSpan.FromMinutes(1)).TotalMilliseconds));

    /// <summary>Checks that every primary knows every acknowledged write, without any scheduled anti-entropy.</summary>
    public static void CheckHintsDelivered(SimWorld world)
    {
        var history = world.History;
        foreach (var write in history.Writes.Values.Where(
            write => write.Acked is not null && world.Ring.List.Primaries.Any(write.MintedBy)))
        {
            foreach (var primary in world.Ring.List.Primaries.Select(world.Node))
            {
                var known = history.Closure(
                    primary.Disk.Durable(write.Key).Siblings.ToArray().Select(sibling => sibling.Request));
                if (!known.Contains(write.Id) && !IsDeletedBy(history, write, world.Now))
                    history.Violations.Add($"I4: no hint brought {write.Id}, acknowledged at {write.Acked}, to {primary.Id}");
            }
        }
    }

    /// <summary>Whether the write is a delete or has expired, or was replaced by such a write.</summary>
    private static bool IsDeletedBy(History history, WriteRecord write, TimeSpan now) => Deaths(history, write, now).Any();

    private static IEnumerable<WriteRecord> Deaths(History history, WriteRecord write, TimeSpan now) =>
        history.Writes.Values.Where(other =>
            other.Key == write.Key && other.IsDeadAt(now + MaxSkew)
            && (other == write || history.Closure([other.Id]).Contains(write.Id)));

    /// <summary>
    /// Checks that a strict read returns every write acknowledged before it began, or a descendant of it, and nothing that such a
    /// write replaced. For the final reads, after healing, this is I1 and I3 for all writes.
    /// </summary>
    private static void CheckRegular(History history, ReadRecord read, List<string> found)
    {
        var before = history.Writes.Values.Where(write => write.Key == read.Key && write.Acked < read.Started).ToArray();
        var known = history.Closure(read.Seen);
        foreach (var write in before)
        {
            if (!known.Contains(write.Id) && !IsForgotten(history, read, write))
                found.Add($"I1: {Name(read)} misses {write.Id}, acknowledged at {write.Acked}");
            foreach (var replaced in history.Replaced(read, write))
                found.Add($"I3: {Name(read)} shows {replaced}, which {write.Id} replaced at {write.Acked}");
        }
    }

    /// <summary>An absent key was reaped, which is correct if the write was a delete or a delete had seen it.</summary>
    private static bool IsForgotten(History history, ReadRecord read, WriteRecord write) =>
        IsDeletedBy(history, write, read.Ended) && IsReaped(history, read, write);

    /// <summary>
    /// Reaping removes a delete together with its context, so a value that is returned later need not descend from it. It is
    /// enough that the read returns nothing that the delete replaced.
    /// </summary>
    private static bool IsReaped(History history, ReadRecord read, WriteRecord write) => Deaths(history, write, read.Ended)
        .Any(delete => (delete.Acked is not null || delete.MaybeDone) && !history.Replaced(read, delete).Any());

    /// <summary>
    /// With last-writer-wins, checks that a read returns no write that ended before another acknowledged write began, allowing
    /// for clock skew.
    /// </summary>
    private static void CheckLatest(History history, ReadRecord read, List<string> found)
    {
        foreach (var shown in read.Shown.Select(id => history.Writes[id]))
        {
            var later = history.Writes.Values.FirstOrDefault(write =>
                write.Key == read.Key && write.Acked < read.Started && write.Started > shown.Acked + MaxSkew
                && !write.IsDeadAt(read.Ended));
            if (later is not null)
                found.Add(
                    $"LWW: {Name(read)} shows {shown.Id}, acknowledged at {shown.Acked}, and not {later.Id}, "
                    + $"begun at {later.Started}");
        }
    }

    private static void CheckNothingRefused(History history, ReadRecord read, List<string> found)
    {
        foreach (var id in read.Seen)
        {
            if (!history.Writes.TryGetValue(id, out var write))
                found.Add($"I2: {Name(read)} shows {id}, which nobody wrote");
            else if (write is { NotDone: true, MaybeDone: false, Acked: null })
                found.Add($"I11: {Name(read)} shows {id}, which was answered as not done");
        }
    }

    /// <summary>Checks that no later read misses a write that a monotonic strict read returned.</summary>
    private static void CheckMonotonic(History history, List<string> found)
    {
        foreach (var first in history.Reads.Where(read => read is { Strict: true, Monotonic: true }))
        {
            foreach (var later in history.Reads.Where(read => read.Strict && read.Key == first.Key && read.Started > first.Ended))
            {
                var known = history.Closure(later.Seen);
                foreach (var id in first.Shown.Where(
                    id => !known.Contains(id) && !IsForgotten(history, later, history.Writes[id])))
                    found.Add($"Monotonic: {Name(later)} misses {id}, which {Name(first)} showed");
            }
        }
    }

    private static void CheckConvergence(SimWorld world, List<string> found)
    {
        if (world.Ring.IsMoving)
            found.Add("I4: the move did not finish");
        var primaries = world.Ring.List.Primaries.Select(world.Node).ToArray();
        foreach (var node in world.Nodes.Where(node => node.HasHints))
            found.Add($"I4: {node.Id} still keeps hints");
        foreach (var node in world.Nodes.Where(node => node.Retirement.IsWaiting))
            found.Add($"I4: {node.Id} still keeps what it minted in another's place");
        foreach (var key in world.Keys)
        {
            if (primaries.Any(node => !node.Disk.Durable(key).StateEquals(primaries[0].Disk.Durable(key))))
                found.Add($"I4: {key} differs: {string.Join(" / ", primaries.Select(node => node.Disk.Durable(key)))}");
        }

        foreach (var node in primaries)
        {
            var tree = new HashTree(1);
            foreach (var (token, hash) in node.Disk.TreeEntries())
                tree.Update(token, 0, hash);
            if (node.Replica!.Tree.Root != tree.Root)
                found.Add($"I4: {node.Id}'s tree is not that of what it stores");
        }

        if (world.History.Reads.Count(read => read.Final) != world.Options.Keys)
            found.Add("I4: not every key could be read at the end");
    }

    private static string Name(ReadRecord read) =>
        $"{(read.Final ? "the last read" : "a read")} of {read.Key.Key} at {read.Started}";
}
