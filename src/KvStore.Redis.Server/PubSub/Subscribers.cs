using KvStore.Core.Accounts;
using KvStore.Core.PubSub;
using KvStore.Node.PubSub;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server.PubSub;

/// <summary>
/// The subscriptions of this node's connections. It pushes messages to them, and reports their numbers to the hub. Thread-safe.
/// <para>Invariant: messages are pushed under the lock, so a connection gets none after its subscription was removed.</para>
/// </summary>
/// <param name="hub">The node's hub.</param>
/// <param name="maxBytes">The limit on the memory of the subscriptions.</param>
/// <param name="mayReceive">Tests whether a subscriber with these rights gets a message.</param>
internal sealed class Subscribers(PubSubHub hub, long maxBytes, Func<Rights, Publication, bool> mayReceive) : ILocalSubscribers
{
    /// <summary>The memory of a subscription besides its name.</summary>
    public const int Overhead = 320;

    private static readonly RespReply Message = RespReply.OfText("message"), PatternMessage = RespReply.OfText("pmessage");
    private static readonly RespReply ShardMessage = RespReply.OfText("smessage");

    private readonly Lock _lock = new();
    private readonly Dictionary<Topic, HashSet<RespSession>> _channels = [], _patterns = [];
    private long _bytes;

    public long MaxBytes => maxBytes;

    /// <summary>Subscribes to all topics, or to none if they exceed the limit. Returns the count to report for each.</summary>
    public int[]? TrySubscribe(RespSession session, IReadOnlyList<Topic> topics)
    {
        if (session.Subscriptions is not { } own)
        {
            own = session.Subscriptions = new ChannelSubscriptions();
            var allowed = session.Login.Require(rights => AreAllowed(own, rights));
            session.AddCleanup(allowed.Dispose);
            session.AddCleanup(() => RemoveAll(session));
        }
        var counts = new int[topics.Count];
        var bytes = topics.Distinct().Where(topic => !own[topic.Kind].Contains(topic)).Sum(SizeOf);
        lock (_lock)
        {
            if (_bytes + bytes > maxBytes) return null;
            _bytes += bytes;
            for (var i = 0; i < counts.Length; i++)
            {
                // An argument may be a slice of its whole command.
                var topic = topics[i] with { Name = topics[i].Name.ToArray() };
                if (own[topic.Kind].Add(topic)) Add(session, topic);
                counts[i] = own.Reported(topic.Kind);
            }
        }
        // The rights may have changed since the command was admitted.
        if (!topics.All(topic => ChannelRights.MaySubscribe(session.Rights, topic))) session.Close();
        return counts;
    }

    /// <summary>Ends a subscription if it exists. Returns the count to report.</summary>
    public int Unsubscribe(RespSession session, Topic topic)
    {
        if (session.Subscriptions is not { } own) return 0;
        lock (_lock)
        {
            if (own[topic.Kind].Remove(topic)) Remove(session, topic);
        }
        return own.Reported(topic.Kind);
    }

    public int Deliver(Publication message, ReadOnlySpan<Topic> patterns) => Deliver(message, patterns, isAnnouncement: false);

    public void Announce(Publication message, ReadOnlySpan<Topic> patterns) => Deliver(message, patterns, isAnnouncement: true);

    private int Deliver(Publication message, ReadOnlySpan<Topic> patterns, bool isAnnouncement)
    {
        var channel = message.Channel;
        var delivered = 0;
        lock (_lock)
        {
            if (_channels.TryGetValue(channel, out var sessions))
            {
                delivered += Push(sessions, message, EncodedPush.Of(
                    channel.Kind == TopicKind.Channel ? Message : ShardMessage, new RespReply.Bulk(channel.Name),
                    new RespReply.Bulk(message.Payload)));
            }
            foreach (var pattern in patterns)
            {
                if (!_patterns.TryGetValue(pattern, out var matching)) continue;
                if (isAnnouncement) matching = ThatExpectEvents(matching, pattern);
                delivered += Push(matching, message, EncodedPush.Of(
                    PatternMessage, new RespReply.Bulk(pattern.Name), new RespReply.Bulk(channel.Name),
                    new RespReply.Bulk(message.Payload)));
            }
        }
        return delivered;
    }

    private static HashSet<RespSession> ThatExpectEvents(HashSet<RespSession> sessions, Topic pattern) =>
        [.. sessions.Where(session => session.Purpose.ExpectsEvents(pattern.Name.Span))];

    private int Push(HashSet<RespSession> sessions, Publication message, EncodedPush push)
    {
        var accepted = 0;
        foreach (var session in sessions)
        {
            if (mayReceive(session.Rights, message) && session.Push(push)) accepted++;
        }
        return accepted;
    }

    private bool AreAllowed(ChannelSubscriptions own, Rights rights)
    {
        lock (_lock)
            return Enum.GetValues<TopicKind>().All(kind => own[kind].All(topic => ChannelRights.MaySubscribe(rights, topic)));
    }

    private static long SizeOf(Topic topic) => Overhead + topic.Name.Length;

    private Dictionary<Topic, HashSet<RespSession>> TableOf(Topic topic) =>
        topic.Kind == TopicKind.Pattern ? _patterns : _channels;

    private void Add(RespSession session, Topic topic)
    {
        if (!TableOf(topic).TryGetValue(topic, out var sessions)) TableOf(topic)[topic] = sessions = [];
        sessions.Add(session);
        hub.SetSubscribers(topic, sessions.Count);
    }

    private void Remove(RespSession session, Topic topic)
    {
        var sessions = TableOf(topic)[topic];
        sessions.Remove(session);
        if (sessions.Count == 0) TableOf(topic).Remove(topic);
        _bytes -= SizeOf(topic);
        hub.SetSubscribers(topic, sessions.Count);
    }

    private void RemoveAll(RespSession session)
    {
        var own = session.Subscriptions!;
        session.Subscriptions = null;
        lock (_lock)
        {
            foreach (var topic in Enum.GetValues<TopicKind>().SelectMany(kind => own[kind])) Remove(session, topic);
        }
    }
}
