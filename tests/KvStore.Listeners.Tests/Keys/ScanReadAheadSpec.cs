using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;

namespace KvStore.Listeners.Tests.Keys;

public sealed class ScanReadAheadSpec
{
    private static readonly BucketDefinition Bucket = BucketDefinition.Default(3);

    private readonly List<Key> _keys = [.. Enumerable.Range(0, 1000).Select(number => Key.Of($"k{number}")).OrderBy(PositionOf)];
    private readonly Clock _clock = new();
    private readonly ScanReadAhead _node, _other;
    private int _fetches;

    public ScanReadAheadSpec()
    {
        var runtime = ListenerRuntime.Machine with { Time = _clock, Random = new Random(1) };
        _node = new(runtime);
        _other = new(runtime);
    }

    [Fact]
    public async Task Pages_keep_their_size_while_the_replicas_are_asked_only_a_few_times()
    {
        var pages = await Scan(_ => _node);
        Assert.Equal(_keys, pages.SelectMany(page => page));
        Assert.All(pages, page => Assert.InRange(page.Count, 1, 10));
        Assert.Equal(5, _fetches);
    }

    [Fact]
    public async Task A_cursor_is_valid_on_another_node() =>
        Assert.Equal(_keys, (await Scan(page => page % 7 < 4 ? _node : _other)).SelectMany(page => page));

    [Fact]
    public async Task A_scan_does_not_get_the_keys_that_an_abandoned_one_has_read()
    {
        await Scan(_ => _node, maxPages: 2);
        _keys.RemoveAt(25);
        Assert.Equal(_keys, (await Scan(page => page < 2 ? _other : _node)).SelectMany(page => page));
    }

    [Fact]
    public async Task A_slow_scan_reads_nothing_ahead()
    {
        await Scan(_ =>
        {
            _clock.Seconds += 3;
            return _node;
        });
        Assert.Equal(100, _fetches);
    }

    private static ScanPosition PositionOf(Key key) => ScanPosition.Of(Bucket.TokenOf(key));

    private async Task<List<IReadOnlyList<Key>>> Scan(Func<int, ScanReadAhead> nodeOf, int maxPages = 1000)
    {
        var pages = new List<IReadOnlyList<Key>>();
        for (ScanPosition? next = ScanPosition.Start; next is { } from && pages.Count < maxPages;)
        {
            var outcome = await nodeOf(pages.Count)
                .Page(new(Bucket, null, null, 10), from, max => Task.FromResult(List(from, max)));
            Assert.True(outcome.TryGet(out var page, out _));
            pages.Add(page.Keys);
            next = page.Next;
        }
        return pages;
    }

    private Outcome<(IReadOnlyList<Key> Keys, ScanPosition? Next)> List(ScanPosition from, int max)
    {
        _fetches++;
        var rest = _keys.FindAll(key => PositionOf(key) >= from);
        (IReadOnlyList<Key> Keys, ScanPosition? Next) page =
            ([.. rest.Take(max)], rest.Count > max ? PositionOf(rest[max]) : null);
        return page;
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
