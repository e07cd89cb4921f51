using KvStore.Core.Objects;
using KvStore.Redis.Commands.Accounts;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// The objects of one command on several keys. A key that is named twice has one draft. One owner; not thread-safe.
/// </summary>
internal sealed class ObjectDrafts(KeyValues keys, CommandContext at)
{
    private readonly Dictionary<ReadOnlyMemory<byte>, ObjectDraft> _open = new(BytesComparer.Instance);
    private readonly List<(ReadOnlyMemory<byte> Key, Change Change)> _changes = [];

    public WorkBudget Work => keys.Work;

    public CommandContext At => at;

    public KeyValue Find(ReadOnlyMemory<byte> key) => keys.Find(key, at.ExpiryTime);

    /// <summary>Makes a key available that a pattern of SORT selects. Returns why it may not be used, or null.</summary>
    public Reply.Error? Use(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> sorted, ReadOnlyMemory<byte>? target) =>
        at.Rights is not { } rights || RuleCheck.AllowsLookup(rights, key.Span, sorted.Span, target)
            ? keys.Use(key, sorted, at)
            : CommandErrors.KeyDenied;

    public ObjectDraft Open(ReadOnlyMemory<byte> key, ObjectType type) =>
        _open.TryGetValue(key, out var draft) ? draft : _open[key] = new ObjectDraft(Find(key), type, at with { Work = Work });

    /// <summary>Replaces a key's content and expiry with the members, and replies with their count.</summary>
    public Reply Store(ReadOnlyMemory<byte> key, ObjectType type, IEnumerable<Member> members)
    {
        var made = MemberBuffer.Of(type, members, Work);
        // A key that is also a source is changed rather than overwritten.
        if (_open.ContainsKey(key) && Find(key).Members is { } source && source.Type == type) made = source.RebuiltAs(made);
        if (made.Count > 0 || Find(key).Exists) _changes.Add((key, new Change.PutMembers(made)));
        else if (Find(key).MayBeSeen) _changes.Add((key, Change.Deletion));
        return MemberReplies.Of(made.Count);
    }

    /// <summary>Applies all changes, or applies none and returns an error.</summary>
    public Reply.Error? Keep()
    {
        foreach (var (key, draft) in _open)
        {
            if (draft.Change is { } change) _changes.Add((key, change));
        }
        foreach (var (_, change) in _changes)
        {
            if (change.Longest > at.MaxValueBytes) return CommandErrors.TooLarge(change.Longest, at.MaxValueBytes);
        }
        foreach (var (key, change) in _changes) keys.Apply(key, change);
        return null;
    }
}
