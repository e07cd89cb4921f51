using System.Buffers;
using KvStore.Core.Identity;
using KvStore.Core.PubSub;
using KvStore.Node.PubSub;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server.PubSub;

/// <summary>
/// The commands of publish/subscribe. Channels belong to no bucket and no node, so the cluster port redirects none of them.
/// Thread-safe.
/// </summary>
internal sealed class PubSubCommands
{
    private static readonly RespCommandGroup Group = new("pubsub");

    private readonly RespListener _listener;
    private readonly PubSubHub _hub;
    private readonly Subscribers _subscribers;
    private readonly ChannelRights _channels;

    public PubSubCommands(RespListener listener)
    {
        var gateway = listener.Spaces.Gateway;
        _listener = listener;
        _hub = gateway.PubSub;
        _channels = new ChannelRights(listener.Spaces);
        _hub.Local = _subscribers = new Subscribers(_hub, gateway.Memory.Limit / 2, _channels.MayReceive);
    }

    public IEnumerable<RespCommandInfo> All() =>
    [
        Subscribing("SUBSCRIBE", TopicKind.Channel, "Subscribes to channels, for the messages of all nodes."),
        Subscribing("PSUBSCRIBE", TopicKind.Pattern, "Subscribes to the channels that match patterns."),
        Subscribing("SSUBSCRIBE", TopicKind.ShardChannel, "Subscribes to shard channels.")
            with { ShardChannels = KeyPositions.All },
        Unsubscribing("UNSUBSCRIBE", TopicKind.Channel, "Unsubscribes from some or all channels."),
        Unsubscribing("PUNSUBSCRIBE", TopicKind.Pattern, "Unsubscribes from some or all patterns."),
        Unsubscribing("SUNSUBSCRIBE", TopicKind.ShardChannel, "Unsubscribes from some or all shard channels.")
            with { ShardChannels = KeyPositions.All },
        Publishing("PUBLISH", TopicKind.Channel, "Sends a message to a channel's subscribers on all reachable nodes."),
        Publishing("SPUBLISH", TopicKind.ShardChannel, "Like PUBLISH, for a shard channel.")
            with { ShardChannels = KeyPositions.One },
        Group.Sync("PUBSUB", -2, CommandFlags.None,
            "Lists and counts the cluster's subscriptions: CHANNELS, NUMSUB, NUMPAT, SHARDCHANNELS, SHARDNUMSUB.", Inspect) with
        {
            AwaitsEarlier = _ => true,
            Subcommands =
            [
                new("CHANNELS", -2), new("HELP", 2), new("NUMPAT", 2), new("NUMSUB", -2), new("SHARDCHANNELS", -2),
                new("SHARDNUMSUB", -2),
            ],
        },
    ];

    private RespCommandInfo Subscribing(string name, TopicKind kind, string summary) =>
        Group.Async(name, -2, CommandFlags.ChangesSession, summary, request => Subscribe(request, kind))
            with { Pushes = PushEffect.Starts };

    private RespCommandInfo Unsubscribing(string name, TopicKind kind, string summary) =>
        Group.Async(name, -1, CommandFlags.ChangesSession, summary, request => Unsubscribe(request, kind))
            with { Pushes = PushEffect.Ends };

    /// <summary>A subscriber must find the writes that preceded a message, so the command waits for them.</summary>
    private RespCommandInfo Publishing(string name, TopicKind kind, string summary) =>
        Group.Async(name, 3, CommandFlags.Fast, summary, request => Publish(request, kind)) with { AwaitsEarlier = _ => true };

    private async ValueTask<RespResult> Subscribe(RespRequest request, TopicKind kind)
    {
        if (PublishErrors.Of(request.Arguments.Max(name => name.Length)) is { } refused) return Replies.Of(refused);
        var topics = request.Arguments.Select(name => new Topic(kind, name)).ToList();
        if (_subscribers.TrySubscribe(request.Session, topics) is not { } counts)
        {
            return new RespReply.Error("ERR",
                $"the subscriptions on this node would exceed {_subscribers.MaxBytes} bytes; nothing was done. "
                + "Use another node, or raise kv-store.limits.memory-bytes.");
        }
        return await Confirm(request, topics.Select((topic, i) => ((RespReply)new RespReply.Bulk(topic.Name), counts[i])));
    }

    private ValueTask<RespResult> Unsubscribe(RespRequest request, TopicKind kind)
    {
        var session = request.Session;
        List<Topic> topics = request.Arguments.Count > 0
            ? [.. request.Arguments.Select(name => new Topic(kind, name))]
            : [.. session.Subscriptions?[kind] ?? []];
        return Confirm(request, topics.Count == 0
            ? [(RespReply.Null, session.Subscriptions?.Reported(kind) ?? 0)]
            : topics.ConvertAll(topic => ((RespReply)new RespReply.Bulk(topic.Name), _subscribers.Unsubscribe(session, topic))));
    }

    /// <summary>Replies with one push for each topic, once the other nodes know of the change.</summary>
    private async ValueTask<RespResult> Confirm(RespRequest request, IEnumerable<(RespReply Name, int Count)> topics)
    {
        var output = new ArrayBufferWriter<byte>();
        var verb = RespReply.OfText(request.Name.ToLowerInvariant());
        foreach (var (name, count) in topics)
            RespWriter.Write(output, new RespReply.Push([verb, name, RespArguments.Integer(count)]), request.Session.Version);
        await _hub.WhenConfirmed();
        return new RespReply.Encoded(output.WrittenMemory);
    }

    private async ValueTask<RespResult> Publish(RespRequest request, TopicKind kind)
    {
        var channel = request.Arguments[0];
        var payload = request.Arguments[1];
        if (PublishErrors.Of(channel.Length, payload.Length, _listener.Spaces.Gateway.MaxValueBytes) is { } refused)
            return Replies.Of(refused);
        var topic = new Topic(kind, channel);
        if (_hub.IsReserved(topic)) return Replies.Of(PublishErrors.SentinelChannel);
        return RespArguments.Integer(await _hub.PublishWhenReady(new Publication(topic, payload)));
    }

    private RespReply Inspect(RespRequest request)
    {
        // As in Redis Cluster, whose clients ask every node and add up the replies.
        var onlyHere = request.Session.Slots is not null;
        var names = request.Arguments.Skip(1).ToList();
        return (RespArguments.Keyword(request.Arguments[0]), names.Count) switch
        {
            ("CHANNELS", <= 1) => Channels(TopicKind.Channel),
            ("SHARDCHANNELS", <= 1) => Channels(TopicKind.ShardChannel),
            ("NUMSUB", _) => Counts(TopicKind.Channel),
            ("SHARDNUMSUB", _) => Counts(TopicKind.ShardChannel),
            ("NUMPAT", 0) => RespArguments.Integer(_hub.Topics(TopicKind.Pattern, onlyHere).Count(IsVisible)),
            _ => CommandCommand.OtherSubcommand(_listener, request),
        };

        RespReply Channels(TopicKind kind) => names is [{ Length: > GlobPattern.MaxBytes }]
            ? RespArguments.PatternTooLong
            : new RespReply.Array([.. _hub.Topics(kind, onlyHere).Where(IsVisible)
                .Where(topic => names.Count == 0 || GlobPattern.Matches(names[0].Span, topic.Name.Span))
                .Select(topic => new RespReply.Bulk(topic.Name))]);

        RespReply Counts(TopicKind kind) => new RespReply.Array([.. names.SelectMany(name =>
            new[] { new RespReply.Bulk(name), Count(new Topic(kind, name)) })]);

        RespReply Count(Topic topic) => RespArguments.Integer(IsVisible(topic) ? _hub.SubscribersOf(topic, onlyHere) : 0);

        bool IsVisible(Topic topic) => _channels.MaySee(request.Session.Rights, topic);
    }
}
