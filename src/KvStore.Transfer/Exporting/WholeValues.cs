using KvStore.Core.Changes;
using KvStore.Core.Objects;

namespace KvStore.Transfer.Exporting;

/// <summary>Joins the pages of a large collection, so that one transaction can write it. Not thread-safe.</summary>
internal sealed class WholeValues
{
    private readonly List<Member> _members = [];
    private FeedItem? _first;

    /// <summary>Whether it holds events that it has not returned.</summary>
    public bool IsWaiting => _first is not null;

    /// <summary>Returns the event to apply, or null if more of its collection follows.</summary>
    public FeedItem? Take(FeedItem item)
    {
        var continues = item.Kind == FeedEventKind.Members && item.Key == _first?.Key;
        if (!continues)
        {
            _first = item.HasMore ? item : null;
            _members.Clear();
        }
        if (_first is null) return item;
        _members.AddRange(item.Members);
        if (item.HasMore) return null;
        var whole = _first with { Members = [.. _members], ExpiresAt = item.ExpiresAt, HasMore = false };
        _first = null;
        _members.Clear();
        return whole;
    }
}
