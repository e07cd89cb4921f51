using System.Text;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Simulator.Feeds;

/// <summary>What a consumer builds from a change feed, by the rules of the manual.</summary>
internal sealed class BucketCopy
{
    private readonly Dictionary<Key, Entry> _entries = [];
    private HashSet<Key>? _named;

    public IEnumerable<Key> Keys => _entries.Keys;

    public void Apply(FeedItem item)
    {
        if (item.Kind == FeedEventKind.Reset) _named = [];
        else if (item.Kind == FeedEventKind.SnapshotDone) DiscardUnnamed();
        else if (item.Kind == FeedEventKind.Deleted) _entries.Remove(item.Key);
        else Write(item);
    }

    /// <summary>Returns the keys that have not expired, in the form of <see cref="BucketText"/>.</summary>
    public Dictionary<string, string> At(long now) => _entries
        .Select(pair => KeyValuePair.Create(Encoding.UTF8.GetString(pair.Key.Span), pair.Value.TextAt(now)))
        .Where(static pair => pair.Value is not null)
        .ToDictionary(static pair => pair.Key, static pair => pair.Value!);

    private void Write(FeedItem item)
    {
        _named?.Add(item.Key);
        var before = _entries.GetValueOrDefault(item.Key);
        var isPart = item.Kind == FeedEventKind.Members && before?.Last.Type == item.Type;
        var members = isPart ? before!.Members : new SortedDictionary<ReadOnlyMemory<byte>, Member>(BytesComparer.Order);
        foreach (var member in item.Members) members[member.Name] = member;
        foreach (var name in item.Removed) members.Remove(name);
        _entries[item.Key] = new Entry(item, members);
    }

    private void DiscardUnnamed()
    {
        if (_named is null) return;
        foreach (var key in _entries.Keys.Except(_named).ToList()) _entries.Remove(key);
        _named = null;
    }

    private sealed record Entry(FeedItem Last, SortedDictionary<ReadOnlyMemory<byte>, Member> Members)
    {
        public string? TextAt(long now)
        {
            if (Last.HasLatestExpired || (Last.ExpiresAt != 0 && Last.ExpiresAt <= now)) return null;
            if (Last.Type == ObjectType.Bytes) return BucketText.Of(Last.Type, Last.ExpiresAt, [TextOf(Last.Values[^1].Bytes)]);
            var living = Members.Values.Where(member => !member.IsExpiredAt(now)).ToList();
            var items = VisibleMembers.Of(Last.Type, living).Select(ItemOf);
            return living.Count == 0 ? null : BucketText.Of(Last.Type, Last.ExpiresAt, items);
        }

        private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

        private string ItemOf(Member member) => Last.Type switch
        {
            ObjectType.Hash => $"{TextOf(member.Name)}={TextOf(member.Value)}",
            ObjectType.SortedSet => $"{TextOf(member.Name)}={member.Score}",
            ObjectType.List => TextOf(member.Value),
            _ => TextOf(member.Name),
        };
    }
}
