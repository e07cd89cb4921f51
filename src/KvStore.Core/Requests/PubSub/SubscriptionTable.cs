namespace KvStore.Core.PubSub;

/// <summary>The number of one node's subscribers for each topic that has any. Not thread-safe.</summary>
internal sealed class SubscriptionTable
{
    private readonly Dictionary<Topic, int> _channels = [], _patterns = [];

    public int Count => _channels.Count + _patterns.Count;

    public IEnumerable<Topic> Topics => _channels.Keys.Concat(_patterns.Keys);

    public IEnumerable<Topic> Patterns => _patterns.Keys;

    public int SubscribersOf(Topic topic) => Part(topic).GetValueOrDefault(topic);

    public void Set(Topic topic, int subscribers)
    {
        if (subscribers == 0) Part(topic).Remove(topic);
        else Part(topic)[topic] = subscribers;
    }

    /// <summary>Counts the subscriptions that receive a channel's messages, given the patterns that match it.</summary>
    public long ReceiversOf(Topic channel, ReadOnlySpan<Topic> patterns)
    {
        long receivers = _channels.Count == 0 ? 0 : SubscribersOf(channel);
        foreach (var pattern in patterns) receivers += SubscribersOf(pattern);
        return receivers;
    }

    private Dictionary<Topic, int> Part(Topic topic) => topic.Kind == TopicKind.Pattern ? _patterns : _channels;
}
