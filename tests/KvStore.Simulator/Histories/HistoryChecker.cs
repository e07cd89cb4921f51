using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Causality;

namespace KvStore.Simulator.Histories;

/// <summary>
/// Checks the guarantees of strict quorums with R + W > N, which hold under any faults. It uses only the replies that clients
/// received.
/// <list type="number">
/// <item>No lost write: a read that began after a write was acknowledged has that write in its causal history, unless a delete
/// may have removed it.</item>
/// <item>No resurrection: values that an acknowledged delete had read are not returned after it.</item>
/// <item>No phantom: every value that is read was written to that key.</item>
/// <item>No two writes share a dot.</item>
/// <item>Definite errors: a rejected write is never read.</item>
/// </list>
/// </summary>
internal static class HistoryChecker
{
    /// <summary>Returns one sentence per violation; none if the history is valid.</summary>
    /// <param name="history">The operations and their replies.</param>
    /// <param name="since">The time before which reads guarantee nothing: with sloppy quorums, when all faults are
    /// healed.</param>
    public static IReadOnlyList<string> Check(History history, TimeSpan since) =>
        [.. LostWrites(history, since), .. Resurrections(history, since), .. Phantoms(history), .. SharedDots(history)];

    private static IEnumerable<string> LostWrites(History history, TimeSpan since)
    {
        var deletes = history.Writes.Where(w => w.Deletes is not null && w.Result != RequestResult.NotDone).ToLookup(w => w.Key);
        var acknowledged = history.Writes.Where(w => w.Result == RequestResult.Done && w.Dot is not null).ToLookup(w => w.Key);
        return from read in history.Reads
               where read.State is not null && read.Sent >= since
               from write in acknowledged[read.Key]
               where write.Answered < read.Sent && !read.State!.Context.Covers(write.Dot!.Value)
                   && !deletes[read.Key].Any(delete => delete.Answered >= write.Sent && delete.Sent <= read.Answered)
               select $"lost write: {write.Value} to {write.Key}, acknowledged at {write.Answered} through node {write.Node}, "
                   + $"is not in what was read at {read.Sent} through node {read.Node}";
    }

    private static IEnumerable<string> Resurrections(History history, TimeSpan since)
    {
        var deletes = history.Writes.Where(w => w.Deletes is not null && w.Result == RequestResult.Done).ToLookup(w => w.Key);
        return from read in history.Reads
               where read.State is not null && read.Sent >= since
               from delete in deletes[read.Key]
               where delete.Answered < read.Sent
               from version in Versions(read.State!)
               where delete.Deletes!.Contains(version.Dot)
               select $"resurrection: {version.Dot} of {read.Key}, deleted at {delete.Answered}, "
                   + $"was read at {read.Sent} through node {read.Node}";
    }

    private static IEnumerable<string> Phantoms(History history)
    {
        // Two deletes that start at the same time have the same name.
        var written = history.Writes.ToLookup(w => (w.Key, w.Value), w => w.Result);
        return from read in history.Reads
               where read.State is not null
               from value in Values(read.State!)
               let results = written[(read.Key, value)]
               where results.All(result => result == RequestResult.NotDone)
               select $"phantom: {value} was read from {read.Key} at {read.Answered}, and "
                   + (results.Any() ? "its writer was told that it was not applied" : "nobody wrote it");
    }

    private static IEnumerable<string> SharedDots(History history)
    {
        var fromWrites = history.Writes.Where(w => w.Dot is not null).Select(w => (w.Key, Dot: w.Dot!.Value, w.Value));
        var fromReads = history.Reads.Where(r => r.State is not null).SelectMany(r =>
            Versions(r.State!).Select(v => (r.Key, v.Dot, Value: Encoding.UTF8.GetString(v.Value.Span))));
        return from dot in fromWrites.Concat(fromReads).Distinct().GroupBy(x => (x.Key, x.Dot))
               where dot.Select(x => x.Value).Distinct().Count() > 1
               select $"one dot, several writes: {dot.Key.Dot} of {dot.Key.Key} names "
                   + $"{string.Join(" and ", dot.Select(x => x.Value).Distinct())}";
    }

    private static IEnumerable<string> Values(SiblingSet state) =>
        Versions(state).Select(v => Encoding.UTF8.GetString(v.Value.Span));

    private static Sibling[] Versions(SiblingSet state) => state.Siblings.ToArray().Where(v => !v.IsTombstone).ToArray();
}
