using System.Text;
using KvStore.Client;

namespace KvStore.Simulator.Tests.Applications;

/// <summary>The pages in which kv get reads a sorted set.</summary>
public sealed class SortedSetPagesSpec : ApplicationScript
{
    [Fact]
    public void A_removal_from_an_earlier_page_skips_no_member() => Run(async app =>
    {
        var set = app.Client.SortedSet("scores");

        // Two of them fill a page.
        var padding = new string('x', 400_000);
        foreach (var name in "edcba") Assert.True((await set.AddAsync(name + padding, -name)).IsDone);
        var seen = new StringBuilder();
        await foreach (var page in app.Client.PagesByScore(new(set.Bucket, set.Key), CancellationToken.None))
        {
            foreach (var member in page) seen.Append((char)member.Name.Span[0]);
            seen.Append(' ');
            Assert.True((await set.RemoveAsync(new KvValue(page[0].Name))).Value);
        }
        Assert.Equal("ed cb a ", $"{seen}");
    });
}
