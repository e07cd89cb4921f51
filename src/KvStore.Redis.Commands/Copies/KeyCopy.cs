using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// One version of a key, fetched from its leader. A collection has only some of its pages. One owner; not thread-safe.
/// <para>Invariant: all pages belong to the version of <see cref="Value"/>.</para>
/// </summary>
/// <param name="key">The key.</param>
/// <param name="onMiss">Called when a command needs a page that has not been fetched.</param>
internal sealed class KeyCopy(ReadOnlyMemory<byte> key, Action<KeyCopy> onMiss) : IPageStore
{
    private const int MaxNames = 256, MaxNameBytes = 256, PathBytes = 8 * CellNode.PageBytes, MaxDoublings = 12;

    private readonly Dictionary<long, ReadOnlyMemory<byte>> _pages = [];
    private readonly List<long> _missed = [];
    private readonly List<ReadOnlyMemory<byte>> _names = [];
    private long _fetchedBytes, _readBytes;
    private int _fetches;

    public ReadOnlyMemory<byte> Name => key;

    public bool IsFetched => _fetches > 0;

    /// <summary>Absent until it is fetched.</summary>
    public KeyValue Value { get; private set; }

    /// <summary>The leader's <see cref="CommandContext.ExpiryTime"/>.</summary>
    public long ExpiryTime { get; private set; }

    /// <summary>The leader's <see cref="CommandContext.IsolatedWriter"/>.</summary>
    public uint IsolatedWriter { get; private set; }

    NodeId IPageStore.Holder => NodeId.None;

    /// <summary>A value that the commands have treated as expired must have expired at its own leader too.</summary>
    public WatchedKey WatchedAt(long expiryTime) => WatchedKey.Of(key, Value.IsPast(expiryTime) ? Value.Emptied() : Value);

    /// <summary>Notes the arguments of a command that has missed a page. They may name members.</summary>
    public void Expect(IEnumerable<ReadOnlyMemory<byte>> arguments)
    {
        if (Value.Type is ObjectType.List or ObjectType.Stream or ObjectType.Array) return;
        _names.AddRange(arguments.Where(name => name.Length <= MaxNameBytes).Take(MaxNames - _names.Count));
    }

    /// <summary>
    /// Returns the command that fetches what is missing. The read-ahead grows with the pages that commands have read and with
    /// each fetch, so a scan or many lookups take a logarithmic number of fetches.
    /// </summary>
    public Invocation NextFetch(long maxAhead, bool withSiblings)
    {
        if (!IsFetched) return FetchKey.Of(key, withSiblings);
        var ahead = _fetches < 2 ? 0
            : Math.Min(maxAhead, Math.Max((4 * _readBytes) - _fetchedBytes, 1024L << Math.Min(_fetches, MaxDoublings)));
        var holes = ahead > 0 ? HolesFor(ahead) : [];
        return FetchKey.Of(key, new PageRequest([.. _missed], [.. _names], holes, ahead + (_names.Count * PathBytes)));
    }

    /// <summary>Adds the reply of a fetch. Returns false if the key, or the way in which it is paged, has changed.</summary>
    public bool TryAdd(ReadOnlyMemory<byte> reply)
    {
        var fields = new FieldReader(reply);
        var mark = fields.Number();
        var exists = fields.Flag();
        ExpiryTime = fields.Time();
        IsolatedWriter = (uint)fields.Count(uint.MaxValue);
        var expiresAt = fields.Time();
        var type = (ObjectType)fields.Count((long)ObjectTypes.Last);
        var value = new KeyValue(exists, fields.Bytes(), expiresAt) { Stamp = mark, Type = type };
        value = type == ObjectType.Bytes
            ? value with { Earlier = EarlierSiblings.Read(ref fields) }
            : value with { Members = Members.Of(type, ReadRoots(ref fields, type)) };
        if (!exists)
        {
            value = value.Emptied() with
            {
                HasHiddenValue = expiresAt == FetchKey.HiddenValueMarker,
                HasExpiredValue = expiresAt == FetchKey.ExpiredValueMarker,
            };
        }
        if (!IsFetched) Value = value;
        _fetches++;
        while (fields is { IsValid: true, IsDone: false }) _pages.TryAdd(fields.Count(), fields.Bytes());
        var isCurrent = fields.IsValid && (mark, exists) == (Value.Stamp, Value.Exists) && _missed.TrueForAll(_pages.ContainsKey);
        _fetchedBytes += reply.Length;
        _missed.Clear();
        _names.Clear();
        return isCurrent;
    }

    byte[]? IPageStore.Read(BucketKey key, long page)
    {
        if (_pages.TryGetValue(page, out var bytes))
        {
            _readBytes += bytes.Length;
            return bytes.ToArray();
        }
        _missed.Add(page);
        onMiss(this);
        throw new MissingPageException(this);
    }

    private CellMap ReadRoots(ref FieldReader fields, ObjectType type)
    {
        var bytes = fields.Count();
        var latestExpiry = fields.Time();
        var roots = new CellNode?[CellMap.Trees];
        Array.Fill(roots, CellNode.Empty);
        foreach (var tree in PageAddress.TreesOf(type))
            roots[tree] = new PageAddress(tree, (int)fields.Count(PageCodec.MaxHeight), Rank: 0).Link(fields.Count());
        var pages = new PageReader(this, new BucketKey(BucketName.Default, Key.Create(key)));
        return new CellMap(roots, bytes, latestExpiry, layout: null, pages);
    }

    /// <summary>Returns the unfetched subtrees nearest to the first missed page, with about this size in total.</summary>
    private long[] HolesFor(long bytes)
    {
        var missed = PageAddress.Of(_missed[0]);
        var members = Value.Members!;
        var holes = new List<long>();
        var links = _pages.Where(page => PageAddress.Of(page.Key) is { Height: > 0 } branch && branch.Tree == missed.Tree)
            .SelectMany(page => (PageCodec.Read(page.Value) as CellNode.Branch)?.Children ?? []).OfType<CellNode.Stored>()
            .Where(link => !_pages.ContainsKey(link.Page));
        foreach (var link in links.OrderBy(link => Math.Abs(PageAddress.Of(link.Page).Rank - missed.Rank)))
        {
            holes.Add(link.Page);
            if ((bytes -= link.Count * (members.Bytes / members.Count)) <= 0) break;
        }
        return [.. holes];
    }
}
