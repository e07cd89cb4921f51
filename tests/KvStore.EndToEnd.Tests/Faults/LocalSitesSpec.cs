using System.Diagnostics;

namespace KvStore.EndToEnd;

/// <summary>Tests kv up --sites as a user tries it: on the command line, and in Chromium.</summary>
[Trait("Part", "faults")]
public sealed class LocalSitesSpec
{
    private static readonly int Offset = TestPorts.OffsetOf(nameof(LocalSitesSpec));

    [Fact]
    public async Task Six_nodes_keep_their_writes_when_the_preferred_site_is_cut_off_and_their_sites_when_restarted()
    {
        await using var cluster = await RealCluster.Up(nodes: 6, Offset, "--sites", "3", "--delay", "40ms");
        string[] keys = [.. Enumerable.Range(0, 20).Select(number => $"key-{number}")];
        foreach (var key in keys) await WritesAcrossSites(cluster, node: 1, key);

        (await cluster.Kv("play", "cut", "a")).EnsureSuccess("kv play cut");
        // Nodes 1 and 4 would be a quorum without sites.
        var refusal = await cluster.Redis(1, "SET", "alone", "written");
        Assert.True(TransientErrors.Includes(refusal), refusal);
        await WritesAcrossSites(cluster, node: 2, "meanwhile");
        foreach (var key in keys) await Reads(cluster, node: 3, key);
        Assert.StartsWith("site a is cut off", (await cluster.Kv("status")).Errors, StringComparison.Ordinal);
        var reordered = await cluster.Kv("sites", "b", "c", "a");
        Assert.Equal(4, reordered.ExitCode);
        Assert.Contains("have not confirmed it yet", reordered.Errors, StringComparison.Ordinal);

        (await cluster.Kv("play", "reconnect", "a")).EnsureSuccess("kv play reconnect");
        await Reads(cluster, node: 4, "meanwhile");

        (await cluster.Kv("play", "cut", "a")).EnsureSuccess("kv play cut");
        await cluster.Down();
        Assert.Contains("created with 3 sites", (await cluster.Kv("up", "--sites", "2")).Errors, StringComparison.Ordinal);
        await cluster.Up();
        var sites = (await cluster.Api(2).Get("sites")).GetProperty("sites").EnumerateArray();
        Assert.Equal(["b2", "c2", "a2"], sites.Select(site => $"{site.GetProperty("name")}{site.GetProperty("members")}"));
        await WritesAcrossSites(cluster, node: 1, "afterwards");
    }

    [Fact]
    public async Task The_web_UI_groups_nodes_by_site_and_its_playground_cuts_one_off()
    {
        await using var cluster = await RealCluster.Up(nodes: 3, Offset, "--sites", "3", "--delay", "20ms,80ms,80ms");
        var script = Path.Combine(Programs.Root, "artifacts", "real-clients", "page-sites.mjs");
        var ended = await Programs.Run(
            "node", [script, $"http://127.0.0.1:{cluster.HttpPort(1)}"], timeout: TimeSpan.FromMinutes(5));
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");
    }

    /// <summary>Writes a key, which cannot be acknowledged sooner than a round trip between sites.</summary>
    private static async Task WritesAcrossSites(RealCluster cluster, int node, string key)
    {
        using var client = await RespClient.Connect(cluster.RespPort(node));
        await Waiting.Until(
            async () =>
            {
                var clock = Stopwatch.StartNew();
                var reply = await client.Ask("SET", key, "written");
                if (TransientErrors.Includes(reply.Error)) return false;
                Assert.Equal("OK", reply.Text);
                Assert.InRange(clock.ElapsedMilliseconds, 40, long.MaxValue);
                return true;
            },
            $"node {node} writes {key}");
    }

    private static Task Reads(RealCluster cluster, int node, string key) =>
        Waiting.Until(async () => await cluster.Redis(node, "GET", key) == "written", $"node {node} reads {key}");
}
