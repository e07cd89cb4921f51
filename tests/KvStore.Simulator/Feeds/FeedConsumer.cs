using System.Globalization;
using KvStore.Client;
using KvStore.Client.Feeds;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Feeds;

/// <summary>
/// A named reader that keeps a <see cref="BucketCopy"/>. At times it stalls, or starts again from its stored position, which is
/// often behind the events that it has applied.
/// </summary>
internal sealed class FeedConsumer(RedisCluster redis, string bucket)
{
    /// <summary>A key whose value only rises.</summary>
    public const string Counter = "rising";

    private const int MaxShown = 300;

    /// <summary>Allows for a read that repairs a key, which is a further change.</summary>
    private static readonly TimeSpan EqualWithin = TimeSpan.FromSeconds(30);

    private static readonly Key CounterKey = Key.Of(Counter);

    private readonly List<string> _violations = [];
    private Application? _application;
    private FeedReader? _reader;
    private long _counted;

    public BucketCopy Copy { get; } = new();

    public List<FeedItem> Events { get; } = [];

    /// <summary>The number of snapshots that have begun.</summary>
    public int Resets => Events.Count(static item => item.Kind == FeedEventKind.Reset);

    /// <summary>Continues in another process.</summary>
    public void MoveTo(Application application)
    {
        _application = application;
        _reader = null;
    }

    public async Task Run(Task until)
    {
        var random = redis.World.Random;
        while (!until.IsCompleted)
        {
            await Step();
            if (random.Chance(0.05)) _reader = null;
            await _application!.Idle(TimeSpan.FromSeconds(random.Chance(0.03) ? 20 : 0.5));
        }
    }

    /// <summary>Applies one page, and returns whether the consumer has caught up.</summary>
    public async Task<bool> Step()
    {
        _reader ??= new FeedReader(_application!.Client, BucketName.Create(bucket), new FeedOptions { Reader = "copy" });
        var page = await _reader.Next(CancellationToken.None);
        Events.AddRange(page.Items);
        foreach (var item in page.Items)
        {
            Copy.Apply(item);
            if (item.Key == CounterKey) CheckOrder(item);
        }

        // A position from before a reset would cause it again.
        var isReset = page.Items is [{ Kind: FeedEventKind.Reset }];
        if (isReset || redis.World.Random.Chance(0.3)) await _reader.Commit(page.Position, CancellationToken.None);
        return page.IsCurrent;
    }

    public async Task CatchUp()
    {
        var isCurrent = false;
        while (!isCurrent) isCurrent = await Step();
    }

    /// <summary>Returns the violations, once the copy equals the bucket or has had enough time.</summary>
    public async Task<List<string>> Check(Func<DateTimeOffset> clock)
    {
        await CatchUp();
        var deadline = redis.World.Now + EqualWithin;
        while (true)
        {
            var stored = await BucketText.Read(redis, bucket);
            await CatchUp();
            var copied = Copy.At(clock().ToUnixTimeMilliseconds());
            var differences = from key in stored.Keys.Union(copied.Keys)
                              where stored.GetValueOrDefault(key) != copied.GetValueOrDefault(key)
                              select $"differs: {key} is {Shown(stored, key)} in {bucket}, and {Shown(copied, key)} in the copy";
            if (!differences.Any() || redis.World.Now > deadline) return [.. _violations, .. differences];
        }
    }

    private static string Shown(Dictionary<string, string> texts, string key)
    {
        var text = texts.GetValueOrDefault(key, "absent").Replace(".", "", StringComparison.Ordinal);
        return text.Length > MaxShown ? $"{text[..MaxShown]}... ({text.Length} characters)" : text;
    }

    private void CheckOrder(FeedItem item)
    {
        var count = item.Values is [.., var latest] ? long.Parse(latest.Bytes.Span, CultureInfo.InvariantCulture) : 0;
        if (count < _counted) _violations.Add($"older state: {Counter} is {count} after {_counted}, at {redis.World.Now}");
        _counted = count;
    }
}
