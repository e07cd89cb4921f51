using KvStore.Core.Calls;

namespace KvStore.Simulator.Redis;

/// <summary>
/// Publishers and subscribers. A subscriber receives a connection's messages in order, each at most once. After its confirmation
/// it receives all messages of its own node, and in a healthy cluster those of all nodes.
/// </summary>
internal sealed class PubSubClients(RedisCluster cluster) : IRedisWorkload
{
    private const string Shared = "news";

    private static readonly TimeSpan ArrivesWithin = TimeSpan.FromSeconds(1);
    private static readonly string[] Prefixes = ["", "P", "S"];

    private readonly List<Message> _messages = [];
    private readonly List<Subscription> _subscriptions = [];
    private readonly TaskCompletionSource _end = new();
    private Task _subscribers = Task.CompletedTask;

    public int Operations { get; private set; }

    public Task Start()
    {
        _subscribers = Task.WhenAll(Enumerable.Range(0, cluster.Nodes.Count).Select(node => cluster.Repeat(
            _end.Task, RedisCluster.Default, subscriber => Listen(subscriber, Prefixes[node % 2], Shared, () => _end.Task),
            node)));
        return Task.CompletedTask;
    }

    public Task Run(Task until) => Task.WhenAll(
        new[] { PublishNews, PublishNews, ListenBriefly, (Func<RedisConnection, Task>)ListenBriefly }
            .Select(step => cluster.Repeat(until, RedisCluster.Default, step)));

    public async Task<IReadOnlyList<string>> Check()
    {
        await cluster.World.Delay(ArrivesWithin);
        _end.SetResult();
        await _subscribers;
        return [.. _subscriptions.SelectMany(ViolationsOf)];
    }

    private IEnumerable<string> ViolationsOf(Subscription subscription)
    {
        var name = $"the subscription to {subscription.Channel} of {subscription.Confirmed}";
        var published = new Ledger(name);
        var owed = new Ledger(name);
        foreach (var message in _messages.Where(message => message.Channel == subscription.Channel))
        {
            var isOwed = subscription.HasUnsubscribed && message.Sent >= subscription.Confirmed
                && (message.Publisher.Listener == subscription.Listener || message.Sent >= cluster.HealthySince);
            var result = message.Result == RequestResult.Done && !isOwed ? RequestResult.Unknown : message.Result;
            owed.Add(message.Text, result, message.Publisher);
            published.Add(message.Text, RequestResult.Done, message.Publisher);
        }
        return [.. owed.Check(subscription.Received), .. published.CheckOrder(subscription.Received)];
    }

    private async Task PublishNews(RedisConnection publisher)
    {
        await Publish(publisher, "PUBLISH", Shared);
        await cluster.Think(400);
    }

    /// <summary>Subscribes to a new channel, and publishes there as soon as that is confirmed.</summary>
    private async Task ListenBriefly(RedisConnection subscriber)
    {
        var channel = $"channel{++Operations}.";
        var prefix = Prefixes[cluster.World.Random.Next(Prefixes.Length)];
        var publisher = await cluster.Connect();
        await Listen(subscriber, prefix, channel, async () =>
        {
            await Publish(publisher, prefix == "S" ? "SPUBLISH" : "PUBLISH", channel);
            await cluster.World.Delay(ArrivesWithin);
        });
        publisher.Close();
    }

    private async Task Publish(RedisConnection publisher, string command, string channel)
    {
        var sent = cluster.World.Now;
        var texts = Enumerable.Range(0, 1 + cluster.World.Random.Next(4)).Select(_ => $"m{++Operations}").ToList();
        publisher.Send(texts.Select(text => $"{command} {channel} {text}"));
        foreach (var text in texts)
            _messages.Add(new Message(channel, text, publisher, sent, cluster.ResultOf(await publisher.Receive(), sent)));
    }

    private async Task Listen(RedisConnection subscriber, string prefix, string channel, Func<Task> meanwhile)
    {
        var sent = cluster.World.Now;
        var confirmation = await subscriber.Ask($"{prefix}SUBSCRIBE {channel}{(prefix == "P" ? "*" : "")}");
        if (cluster.ResultOf(confirmation, sent) != RequestResult.Done) return;
        if (IsMessage(confirmation)) throw cluster.World.Failed($"{confirmation} has arrived outside a subscription");
        var confirmed = cluster.World.Now;
        var received = new List<string>();
        var reading = Read();
        await await Task.WhenAny(reading, meanwhile());
        subscriber.Send($"{prefix}UNSUBSCRIBE");
        _subscriptions.Add(new Subscription(channel, subscriber.Listener, confirmed, received, HasUnsubscribed: await reading));

        async Task<bool> Read()
        {
            RedisReply push;
            while (IsMessage(push = await subscriber.Receive())) received.Add(push.Texts[^1]);
            return push != RedisReply.Closed;
        }
    }

    private static bool IsMessage(RedisReply push) => push.Texts[0] is "message" or "pmessage" or "smessage";

    private sealed record Message(string Channel, string Text, RedisConnection Publisher, TimeSpan Sent, RequestResult Result);

    private sealed record Subscription(
        string Channel, SimulatedListener Listener, TimeSpan Confirmed, List<string> Received, bool HasUnsubscribed);
}
