using System.Text;
using KvStore.Client;

namespace KvStore.EndToEnd;

/// <summary>
/// Two clients write with the same context through different nodes, and both values are kept. A third client that has read both
/// resolves them. Tested through the Redis port and the .NET client of one cluster.
/// </summary>
[Trait("Part", "programs")]
public sealed class SiblingsSpec(ThreeNodes nodes) : SharedClusterSpec(nodes)
{
    [Fact]
    public async Task Two_writes_with_one_context_are_siblings_and_one_with_both_resolves_them_by_Redis()
    {
        Assert.Equal("OK", await Cluster.Redis(1, "SET", "cart", "milk"));
        var seen = ContextOf(await Cluster.Redis(2, "KV.GET", "cart"));
        foreach (var (node, value) in ((int, string)[])[(1, "milk,eggs"), (3, "milk,tea")])
            Assert.StartsWith(
                "context", await Cluster.Redis(node, "KV.PUT", "cart", value, "CONTEXT", seen), StringComparison.Ordinal);

        var both = await Cluster.Redis(2, "KV.GET", "cart", "R", "3");
        Assert.Equal(["milk,eggs", "milk,tea"], SiblingsOf(both).Order());
        await Cluster.Redis(2, "KV.PUT", "cart", "milk,eggs,tea", "CONTEXT", ContextOf(both));

        for (var node = 1; node <= 3; node++)
            Assert.Equal(["milk,eggs,tea"], SiblingsOf(await Cluster.Redis(node, "KV.GET", "cart")));
        Assert.Equal("milk,eggs,tea", await Cluster.Redis(3, "GET", "cart"));
    }

    [Fact]
    public async Task Two_writes_with_one_context_are_siblings_and_one_with_both_resolves_them_by_the_dotnet_client()
    {
        await using var anna = await KvClient.ConnectAsync([Cluster.Contact(1)]);
        await using var bert = await KvClient.ConnectAsync([Cluster.Contact(2)]);
        await using var carl = await KvClient.ConnectAsync([Cluster.Contact(3)]);
        Assert.True((await anna.OverwriteAsync("basket", "milk")).IsDone);
        var seen = await bert.GetAsync("basket");
        Assert.True((await anna.PutAsync("basket", "milk,eggs", seen.Context)).IsDone);
        Assert.True((await bert.PutAsync("basket", "milk,tea", seen.Context)).IsDone);

        var both = await carl.GetAsync("basket");
        Assert.Equal(["milk,eggs", "milk,tea"], both.Siblings.Select(value => Encoding.UTF8.GetString(value.Span)).Order());
        Assert.True((await carl.PutAsync("basket", "milk,eggs,tea", both.Context)).IsDone);

        foreach (var client in (KvClient[])[anna, bert, carl])
            Assert.Equal("milk,eggs,tea", (await client.GetAsync("basket")).Text);
        Assert.Equal("milk,eggs,tea", await Cluster.Redis(2, "GET", "basket"));
    }

    private static string[] SiblingsOf(string answer) => answer.Split('\n')[1..].TakeWhile(line => line != "context").ToArray();

    private static string ContextOf(string answer)
    {
        var lines = answer.Split('\n');
        return lines[Array.IndexOf(lines, "context") + 1];
    }
}
