using System.Collections.Immutable;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Changes;

/// <summary>
/// A reader's cursors in the change lists of all members, and its account of the lists that lack entries. Pure.
/// <para>Invariants: (1) an acknowledged write is in at least <see cref="Copies"/> lists, so the reader has missed none while
/// fewer lists are lost; (2) a loss is forgotten only when every list has been read to an end that follows it.</para>
/// </summary>
/// <param name="Lists">One cursor for each member, in the ring's order.</param>
/// <param name="Copies">The fewest lists in which a write that is still unread can be.</param>
/// <param name="LastRemoved">The ring's most recently removed node.</param>
internal sealed record FeedCursors(ImmutableArray<ListCursor> Lists, int Copies, NodeId LastRemoved)
{
    /// <summary>The number of lists that were removed with their nodes before they had been read to the end.</summary>
    public int Removed { get; private init; }

    /// <summary>Whether a write may be only in the parts of lists that are gone. The reader must then start again.</summary>
    public bool MayHaveMissed => Removed + Lists.Count(static list => list.IsLost) >= Copies;

    /// <summary>Returns the cursors of a new reader, or null if the silent nodes could hold all entries of a write.</summary>
    /// <param name="ring">The ring.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="ends">The replies of the members that have answered.</param>
    public static FeedCursors? Begin(Ring ring, BucketDefinition bucket, IReadOnlyDictionary<NodeId, ListPage> ends)
    {
        var copies = CopiesIn(ring, bucket);
        if (ring.Members.Length - ends.Count >= copies) return null;
        var lists = ring.Members.Select(member => new ListCursor(member.Id, ends.GetValueOrDefault(member.Id)?.Through));
        return new FeedCursors([.. lists], copies, ring.Removed.LastOrDefault());
    }

    public static FeedCursors Read(ref FieldReader reader)
    {
        var lists = new ListCursor[reader.Items()];
        for (var i = 0; i < lists.Length; i++) lists[i] = ListCursor.Read(ref reader);
        return new FeedCursors([.. lists], (int)reader.Count(Ring.MaxReplicas), reader.Flag() ? reader.Node() : NodeId.None)
        {
            Removed = (int)reader.Count(int.MaxValue),
        };
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count(Lists.Length);
        foreach (var list in Lists) list.Write(fields);
        fields.Count(Copies);
        fields.Flag(!LastRemoved.IsNone);
        if (!LastRemoved.IsNone) fields.Node(LastRemoved);
        fields.Count(Removed);
    }

    /// <summary>Adds the members that have joined, and counts the lists of those that are gone.</summary>
    public FeedCursors Following(Ring ring, BucketDefinition bucket)
    {
        var known = Lists.ToDictionary(static list => list.Node);
        var unfinished = Lists.Count(list => !ring.Contains(list.Node) && !list.IsClosed);

        // A node may have joined and left since the last read.
        var unseen = ring.Removed.Skip(ring.Removed.LastIndexOf(LastRemoved) + 1).Count(node => !known.ContainsKey(node));
        var isOwed = Lists.Any(static list => list.IsOwed);
        var lists = ring.Members.Select(member => known.TryGetValue(member.Id, out var list)
            ? list
            : new ListCursor(member.Id, default(RecordNumber)) { IsOwed = isOwed });
        var next = new FeedCursors([.. lists], Math.Min(Copies, CopiesIn(ring, bucket)), ring.Removed.LastOrDefault())
        {
            Removed = Removed + unfinished + unseen,
        };
        return unfinished + unseen > 0 ? next.OwingAll() : next;
    }

    /// <summary>Records the gaps and ends of the pages whose keys are delivered next. A silent node has no page.</summary>
    public FeedCursors Reading(IReadOnlyDictionary<NodeId, ListPage> pages)
    {
        var next = this with { Lists = [.. Lists.Select(list => Reading(list, pages.GetValueOrDefault(list.Node)))] };
        return HasGaps(pages) ? next.OwingAll() : next;
    }

    /// <summary>Moves the cursors past the pages, whose keys have all been delivered.</summary>
    /// <param name="pages">The pages that were passed to <see cref="Reading(IReadOnlyDictionary{NodeId, ListPage})"/>.</param>
    /// <param name="ring">The ring from before they were requested.</param>
    /// <param name="bucket">The bucket.</param>
    public FeedCursors Passing(IReadOnlyDictionary<NodeId, ListPage> pages, Ring ring, BucketDefinition bucket)
    {
        // Another list's page may be older than the writes that a new gap hides.
        var followsGaps = !HasGaps(pages);
        var hasHandedOver = RingSteps.CanSettle(ring);
        ImmutableArray<ListCursor> lists = [.. Lists.Select(Passed)];
        if (lists.Any(static list => list.IsOwed)) return this with { Lists = lists };
        var copies = Lists.All(list => IsAtEnd(list.Node)) ? CopiesIn(ring, bucket) : Copies;
        return new FeedCursors([.. lists.Select(static list => list with { IsLost = false })], copies, LastRemoved);

        bool IsAtEnd(NodeId node) => pages.GetValueOrDefault(node) is { IsAtEnd: true };

        ListCursor Passed(ListCursor list)
        {
            var isLeaving = ring.Member(list.Node)!.Status == RingMemberStatus.Leaving;
            return list with
            {
                After = list.Through ?? list.After,
                Through = null,
                IsOwed = list.IsOwed && !(followsGaps && IsAtEnd(list.Node)),
                IsClosed = list.IsClosed || (isLeaving && hasHandedOver && IsAtEnd(list.Node)),
            };
        }
    }

    /// <summary>Whether every write that was acknowledged before the pages were requested is in them, or before them.</summary>
    public bool IsCurrent(IReadOnlyDictionary<NodeId, ListPage> pages)
    {
        var unusable = Removed + Lists.Count(list => list.IsLost || !pages.ContainsKey(list.Node));
        return unusable < Copies && pages.Values.All(static page => page.IsAtEnd);
    }

    /// <summary>A request can choose a lower W than its bucket's, but rarely one below a majority.</summary>
    private static int CopiesIn(Ring ring, BucketDefinition bucket)
    {
        var quorum = ring.InForce(bucket.IsStrong ? Quorum.OfMajorities(ring.Replicas, sloppy: false) : bucket.Quorum);
        return Math.Min(quorum.W, quorum.Majority);
    }

    /// <summary>
    /// A node that was silent at the beginning is read from its present end, so it may have listed writes before.
    /// </summary>
    private static bool HasGap(ListCursor list, ListPage? page) => page is not null && (page.HasGap || list.After is null);

    private static ListCursor Reading(ListCursor list, ListPage? page) =>
        list with { Through = page?.Through, IsLost = list.IsLost || HasGap(list, page) };

    private bool HasGaps(IReadOnlyDictionary<NodeId, ListPage> pages) =>
        Lists.Any(list => HasGap(list, pages.GetValueOrDefault(list.Node)));

    private FeedCursors OwingAll() => this with { Lists = [.. Lists.Select(static list => list with { IsOwed = true })] };
}
