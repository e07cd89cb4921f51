using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>What <see cref="Subscriptions"/> asks its driver to do, in order.</summary>
internal abstract record SubscriptionEffect
{
    private SubscriptionEffect()
    {
    }

    public sealed record Send(NodeId To, Registration Registration) : SubscriptionEffect;

    /// <summary>Tell a reader of a change that one of its interests selects.</summary>
    public sealed record Deliver(object Reader, Interest Interest, Announcement Announcement) : SubscriptionEffect;

    /// <summary>Tell a reader that any of its keys may have changed without an announcement.</summary>
    public sealed record LookAgain(object Reader) : SubscriptionEffect;

    /// <summary>Completes a call of <see cref="Subscriptions.Confirm"/>.</summary>
    public sealed record Confirmed(object Token) : SubscriptionEffect;
}

/// <summary>The ring's members, as this node sees them.</summary>
internal readonly record struct AnnouncerView(
    IReadOnlyList<NodeId> Members, Func<NodeId, bool> IsReachable, Func<NodeId, bool> IsSlow);
