using System.Globalization;

namespace KvStore.Client.Tests;

/// <summary>
/// Tests a client that accepts no connections, so all replies arrive on connections that it opened. No other test in this process
/// opens ports meanwhile.
/// </summary>
[Collection(nameof(NonParallel))]
[Trait("Run", "Release")]
public sealed class OutboundOnlyClientSpec
{
    private static readonly KvClientOptions WithLongTimeouts = new()
    {
        ConnectTimeout = TimeSpan.FromSeconds(60),
        RequestTimeout = TimeSpan.FromSeconds(20),
    };

    [Fact]
    public async Task A_client_behind_a_router_is_answered_and_listens_on_no_port()
    {
        await using var node = await NodeBehindRouter.Start(NodeBehindRouter.Ours);
        var before = ListeningSockets();
        await using var client = await KvClient.ConnectAsync([node.ContactPoint], WithLongTimeouts);
        Assert.True((await client.OverwriteAsync("fruit", "apple")).IsDone);
        Assert.Equal("apple", (await client.GetAsync("fruit")).Text);
        Assert.Equal(before, ListeningSockets());
    }

    [Theory]
    [InlineData(NodeBehindRouter.Ours)]
    [InlineData(NodeBehindRouter.DotNetty)]
    public async Task Connections_that_the_router_drops_are_reopened(string transport)
    {
        await using var node = await NodeBehindRouter.Start(transport);
        await using var client = await KvClient.ConnectAsync([node.ContactPoint], WithLongTimeouts);
        Assert.True((await client.OverwriteAsync("fruit", "apple")).IsDone);
        node.Router.Cut();
        var read = await client.GetAsync("fruit");
        for (var left = 5; !read.IsKnown && left > 0; left--) read = await client.GetAsync("fruit");
        Assert.Equal("apple", read.Text);
    }

    [Theory]
    [InlineData(NodeBehindRouter.Ours)]
    [InlineData(NodeBehindRouter.DotNetty)]
    public async Task No_request_gets_to_another_cluster_that_has_the_address_now(string transport)
    {
        await using var own = await NodeBehindRouter.Start(transport);
        await using var other = await NodeBehindRouter.Start(transport, new string('7', 32));
        await using var client = await KvClient.ConnectAsync([own.ContactPoint], WithLongTimeouts);
        Assert.True((await client.OverwriteAsync("fruit", "apple")).IsDone);

        own.Router.LeadTo(other.Port);
        Assert.False((await client.OverwriteAsync("fruit", "pear", new PutOptions { Timeout = TimeSpan.FromSeconds(3) })).IsDone);
        await using (var others = await KvClient.ConnectAsync([other.ContactPoint], WithLongTimeouts))
            Assert.Equal(ReadStatus.Absent, (await others.GetAsync("fruit")).Status);
    }

    /// <summary>
    /// Returns this process's listening sockets, by matching Linux's socket table against its open descriptors.
    /// </summary>
    private static IReadOnlyList<string> ListeningSockets()
    {
        const string listening = "0A";
        if (!OperatingSystem.IsLinux()) return [];
        // A descriptor may be closed after it was listed. LinkTarget is then null, whereas ResolveLinkTarget throws.
        var own = Directory.GetFiles("/proc/self/fd").Select(file => new FileInfo(file).LinkTarget).ToHashSet();
        return [.. from table in (string[])["/proc/self/net/tcp", "/proc/self/net/tcp6"]
                   from line in File.ReadLines(table).Skip(1)
                   let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                   where fields[3] == listening
                       && own.Contains(string.Create(CultureInfo.InvariantCulture, $"socket:[{fields[9]}]"))
                   orderby fields[1]
                   select fields[1]];
    }
}
