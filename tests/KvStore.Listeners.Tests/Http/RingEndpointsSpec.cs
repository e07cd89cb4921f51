namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests ring changes over HTTP, on a single-node cluster.</summary>
public sealed class RingEndpointsSpec(HttpNode node) : IClassFixture<HttpNode>
{
    [Theory]
    [InlineData("6f1d")]
    [InlineData("6F1D3C5A")]
    [InlineData("6f1d3c5a8e7b4290a1c3e5f708192a3b")]
    public async Task A_node_is_named_by_four_or_more_digits_of_its_id(string id)
    {
        using (var staged = await node.Send("POST", $"/v1/ring/leave?id={id}")) Assert.Equal(200, (int)staged.StatusCode);
        Assert.Contains(
            "\"staged\":[\"leave 6f1d3c5a\"],\"newcomers\":[]", (await node.Get("/v1/ring")).Body, StringComparison.Ordinal);
        using var cleared = await node.Send("POST", "/v1/ring/clear");
        Assert.Equal(200, (int)cleared.StatusCode);
    }

    [Theory]
    [InlineData("automatic", 200, "automatic")]
    [InlineData("sometimes", 400, "manual")]
    public async Task The_status_shows_the_chosen_membership(string mode, int status, string shown)
    {
        using (var set = await node.Send("POST", $"/v1/ring/membership?mode={mode}")) Assert.Equal(status, (int)set.StatusCode);
        Assert.Contains($"\"membership\":\"{shown}\",\"waits\":[", (await node.Get("/v1/status")).Body, StringComparison.Ordinal);
        using var reset = await node.Send("POST", "/v1/ring/membership?mode=manual");
    }

    [Theory]
    [InlineData("", 400, "2 to 16 sites")]
    [InlineData("a,a", 400, "named twice")]
    [InlineData("a,b", 409, "has no rack")]
    public async Task Sites_that_the_cluster_cannot_have_are_refused(string order, int status, string why)
    {
        using var refused = await node.Send("PUT", $"/v1/sites?order={order}");
        Assert.Equal(status, (int)refused.StatusCode);
        Assert.Contains(why, await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("\"sites\":[]", (await node.Get("/v1/sites")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_node_does_not_leave()
    {
        using var refused = await node.Send("POST", "/v1/ring/departure");
        Assert.Equal(409, (int)refused.StatusCode);
        Assert.Contains("\"state\":\"member\"", (await node.Get("/v1/ring/departure")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("6f1")]
    [InlineData("ffff")]
    public async Task An_unknown_node_name_changes_nothing(string id)
    {
        using var refused = await node.Send("POST", $"/v1/ring/replace?id=6f1d&by={id}");
        Assert.Equal(400, (int)refused.StatusCode);
        Assert.Contains(
            "does not identify exactly one node. Nothing was changed.", await refused.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
    }
}
