using KvStore.Core.PubSub;

namespace KvStore.Redis.Server.PubSub;

/// <summary>One connection's subscriptions. Only <see cref="Subscribers"/> changes them; any thread may read a count.</summary>
internal sealed class ChannelSubscriptions
{
    private readonly HashSet<Topic>[] _byKind = [[], [], []];

    public bool IsEmpty => _byKind[0].Count + _byKind[1].Count + _byKind[2].Count == 0;

    public HashSet<Topic> this[TopicKind kind] => _byKind[(int)kind];

    /// <summary>The number in a confirmation. Redis counts channels and patterns together, and shard channels apart.</summary>
    public int Reported(TopicKind kind) =>
        kind == TopicKind.ShardChannel ? this[kind].Count : this[TopicKind.Channel].Count + this[TopicKind.Pattern].Count;
}
