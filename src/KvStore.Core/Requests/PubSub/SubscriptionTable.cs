namespace KvStore.Core.PubSub;

/// <summary>The number of one node's subscribers for each topic that has any. Not thread-safe.</summary>
internal sealed class SubscriptionTable(PatternMatcher matches)
{
    private readonly Dictionary<Topic, int> _channels = [], _patterns = [];

    public int Count => _channels.Count + _patterns.Count;

    public IEnumerable<Topic> Topics => _channels.Keys.Concat(_patterns.Keys);

    public int SubscribersOf(Topic topic) => Part(topic).GetValueOrDefault(topic);

    public void Set(Topic topic, int subscribers)
    {
        if (subscribers == 0) Part(topic).Remove(topic);
        else Part(topic)[topic] = subscribers;
    }

    /// <summary>Returns the number of subscriptions that receive a channel's messages, including those by pattern.</summary>
    public long ReceiversOf(Topic channel)
    {
        long receivers = _channels.Count == 0 ? 0 : SubscribersOf(channel);
        if (channel.Kind != TopicKind.Channel) return receivers;
        foreach (var (pattern, subscribers) in _patterns)
        {
            if (matches(pattern.Name.Span, channel.Name.Span)) receivers += subscribers;
        }
        return receivers;
    }

    private Dictionary<Topic, int> Part(Topic topic) => topic.Kind == TopicKind.Pattern ? _patterns : _channels;
}
