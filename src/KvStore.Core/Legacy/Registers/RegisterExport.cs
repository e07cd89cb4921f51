using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;

namespace KvStore.Core.Registers;

/// <summary>One acceptor's frozen registers of a bucket: some named keys, or a page of all of them.</summary>
/// <param name="Registers">The accepted values, in the order of their keys.</param>
/// <param name="IsLast">Whether there are no more after these.</param>
/// <param name="VersionFloor">The highest version that the acceptor has removed from the partition.</param>
internal sealed record RegisterPage(IReadOnlyList<FrozenRegister> Registers, bool IsLast, ulong VersionFloor);

internal sealed record FrozenRegister(Key Key, Ballot Accepted, RegisterValue Value);

/// <summary>
/// Paxos phase 1 for many registers at once. Acceptors cast no vote from cluster version 4 on, which takes the place of a
/// promise. So the value with the highest ballot in a majority of the bucket's own primaries is final. Owned by one driver.
/// </summary>
/// <param name="bucket">The bucket.</param>
/// <param name="acceptors">The bucket's primaries in the partition.</param>
/// <param name="cursor">The position after which a page is read; null if only <paramref name="keys"/> are.</param>
/// <param name="keys">The keys to read, in order.</param>
internal sealed class RegisterExport(BucketDefinition bucket, Electorate acceptors, ImportCursor? cursor, IReadOnlyList<Key> keys)
{
    private readonly Dictionary<NodeId, RegisterPage> _pages = [];

    public BucketDefinition Bucket => bucket;

    public Key After => cursor?.Last ?? default;

    public IReadOnlyList<Key> Keys => keys;

    public IEnumerable<NodeId> Awaited => acceptors.Voters.Where(node => !_pages.ContainsKey(node));

    /// <summary>Returns the import once a majority has replied, and otherwise null.</summary>
    public RegisterImport? OnPage(NodeId from, RegisterPage page)
    {
        _pages[from] = page;
        if (!acceptors.IsMajority(_pages.Keys.ToHashSet())) return null;
        // Only the range that all pages cover has been read from a majority.
        var end = _pages.Values.Where(one => !one.IsLast).Select(one => (Key?)one.Registers[^1].Key).Min();
        var values = _pages.Values.SelectMany(one => one.Registers).Where(register => !(register.Key > end))
            .GroupBy(register => register.Key)
            .ToDictionary(copies => copies.Key, copies => copies.MaxBy(register => register.Accepted)!.Value);
        foreach (var key in keys.Where(key => !(key > end))) values.TryAdd(key, RegisterValue.Absent);
        return new RegisterImport(bucket, values, _pages.Values.Max(one => one.VersionFloor))
        {
            Page = cursor is { } start
                ? (start, end is { } last ? new ImportCursor(last, IsDone: false) : ImportCursor.Done)
                : null,
        };
    }
}
