using System.Diagnostics;
using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>Listings with a limit and a cursor, on three nodes.</summary>
[Collection(nameof(SharedNodes))]
public sealed class KeyPagesSpec(SmallCluster cluster) : SharedNodesSpec(cluster)
{
    [Theory]
    [InlineData(BucketPolicy.Siblings, "pages:", 45)]
    [InlineData(BucketPolicy.Siblings, "{pages}", 600)]
    [InlineData(BucketPolicy.Strong, "pages:", 45)]
    [InlineData(BucketPolicy.Strong, "{pages}", 600)]
    public async Task The_pages_are_full_and_have_each_key_with_its_value_once(BucketPolicy policy, string prefix, int count)
    {
        var numbers = await BucketOf<int>(policy);
        await Task.WhenAll(Enumerable.Range(0, count).Select(number => numbers.SetAsync($"{prefix}n{number}", number)));
        await numbers.SetAsync($"{prefix}other", -1);
        var options = new ListOptions { Prefix = $"{prefix}n", Limit = count / 3, IncludesValues = true };

        List<BucketPage<int>> pages = [await numbers.ListAsync(options)];
        while (pages[^1].Cursor is { } cursor) pages.Add(await numbers.ListAsync(options with { Cursor = cursor }));

        Assert.Equal([count / 3, count / 3, count / 3], pages.Select(page => page.Keys.Count));
        Assert.Equal(Enumerable.Range(0, count), pages.SelectMany(page => page.Keys.Select(key => page.Values[key])).Order());
    }

    [Theory]
    [InlineData(BucketPolicy.Siblings)]
    [InlineData(BucketPolicy.Strong)]
    public async Task A_collection_is_listed_without_a_value(BucketPolicy policy)
    {
        var texts = await BucketOf<string>(policy);
        await texts.SetAsync("{varied}name", "Anna");
        await Client.ExecuteAsync(texts.Name, "HSET", "{varied}cart", "tea", 1);

        var page = await texts.ListAsync(new() { Prefix = "{varied}", IncludesValues = true });

        Assert.Equal(["{varied}cart", "{varied}name"], page.Keys.Order());
        Assert.Equal(["Anna"], page.Values.Values);
    }

    [Fact]
    public async Task The_keys_of_a_tag_take_one_request()
    {
        var numbers = Client.Bucket<int>();
        await numbers.SetAsync("{lone}key", 1);
        using var spans = new RecordedSpans();

        Assert.Equal(["{lone}key"], (await numbers.ListAsync(new() { Prefix = "{lone}" })).Keys);

        Assert.Equal(1, spans.Count);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(KvClient.MaxBatch + 1, null)]
    [InlineData(1, "")]
    [InlineData(1, "page 2")]
    public async Task An_invalid_limit_or_cursor_is_refused(int limit, string? cursor) =>
        await Assert.ThrowsAsync<ArgumentException>(
            () => Client.Bucket<int>().ListAsync(new() { Limit = limit, Cursor = cursor }));

    /// <summary>Counts the requests of the calling test. Other tests run at the same time, in other traces.</summary>
    private sealed class RecordedSpans : IDisposable
    {
        private readonly Activity _parent = new Activity(nameof(KeyPagesSpec)).Start();
        private readonly ActivityListener _listener;
        private int _count;

        public RecordedSpans()
        {
            _listener = new ActivityListener
            {
                ShouldListenTo = source => source.Name == "KvStore.Client",
                Sample = (ref span) => span.TraceId == _parent.TraceId ? ActivitySamplingResult.AllData : default,
                ActivityStarted = span => Interlocked.Add(ref _count, span.TraceId == _parent.TraceId ? 1 : 0),
            };
            ActivitySource.AddActivityListener(_listener);
        }

        public int Count => _count;

        public void Dispose()
        {
            _listener.Dispose();
            _parent.Dispose();
        }
    }
}
