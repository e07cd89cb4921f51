using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Changes;

/// <summary>A key that a reader must be told of, and what must be read of it. Pure.</summary>
internal sealed record WantedKey(Key Key)
{
    /// <summary>The members to read, in ascending order; null for the whole key.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? Members { get; private init; }

    /// <summary>The nodes that have listed it. One of them may be the only one that has its latest state.</summary>
    public ImmutableArray<NodeId> ListedBy { get; private init; } = [];

    /// <summary>The last entry of each of those nodes.</summary>
    private ImmutableArray<ChangeEntry> Latest { get; init; } = [];

    /// <summary>Combines the entries of each key, and orders the keys.</summary>
    /// <param name="pages">The pages of the lists, whose entries are valid.</param>
    /// <param name="position">Tells the keys and the entries that have been delivered.</param>
    public static List<WantedKey> In(IReadOnlyDictionary<NodeId, ListPage> pages, FeedPosition position)
    {
        var entries = from page in pages
                      from entry in ChangeEntry.ReadAll(page.Value.Entries)!
                      where position.PageAfter.IsNone || entry.Key > position.PageAfter
                      select (Node: page.Key, Entry: entry);
        var recent = position.Recent.ToHashSet();
        var ofKeys = entries.Where(listed => !recent.Contains(listed.Entry.Identity())).GroupBy(listed => listed.Entry.Key);
        return [.. ofKeys.Select(ofKey => Of(ofKey.Key, [.. ofKey])).OrderBy(static wanted => wanted.Key)];
    }

    /// <summary>Returns the identities of the entries that need no further read once this version has been delivered.</summary>
    /// <param name="version">The hash of the delivered state. Null for a strong key, whose entries are all chosen.</param>
    public IEnumerable<ulong> SettledBy(ulong? version) => Latest
        .Where(entry => entry.Version != 0 && (version is null || entry.Version == version))
        .Select(static entry => entry.Identity())
        .Distinct();

    private static WantedKey Of(Key key, List<(NodeId Node, ChangeEntry Entry)> entries)
    {
        var ofNodes = entries.GroupBy(static listed => listed.Node).ToList();
        var isWhole = entries.Exists(static listed => listed.Entry.Members is null);
        return new WantedKey(key)
        {
            Members = isWhole ? null : Union(entries.SelectMany(static listed => listed.Entry.Members!)),
            ListedBy = [.. ofNodes.Select(static ofNode => ofNode.Key)],
            Latest = [.. ofNodes.Select(static ofNode => ofNode.Last().Entry)],
        };
    }

    private static List<ReadOnlyMemory<byte>> Union(IEnumerable<ReadOnlyMemory<byte>> names) =>
        [.. new SortedSet<ReadOnlyMemory<byte>>(
            names, Comparer<ReadOnlyMemory<byte>>.Create(static (a, b) => a.Span.SequenceCompareTo(b.Span)))];
}
