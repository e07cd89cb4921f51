using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Tests the web UI in Chromium, and access to its playground. With KV_REWRITE=1 the first test regenerates the manual's
/// screenshots.
/// </summary>
[Trait("Part", "programs")]
public sealed class PageSpec(ITestOutputHelper output)
{
    private static readonly string Clients = Path.Combine(Programs.Root, "artifacts", "real-clients");
    private static readonly int Offset = TestPorts.OffsetOf(nameof(PageSpec));

    [Fact]
    public async Task Every_view_follows_a_cluster_whose_nodes_die_come_back_and_join()
    {
        await using var cluster = await RealCluster.UpWithDefaults(nodes: 3, Offset);
        var ended = await Programs.Run(
            "node", [Path.Combine(Clients, "page.mjs"), cluster.Folder], timeout: TimeSpan.FromMinutes(TestLength.Of(10, 30)));
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");
        output.WriteLine(ended.Output);
    }

    [Fact]
    public async Task The_page_modules_pass_the_type_check()
    {
        var site = Path.Combine(Programs.Root, "src", "KvStore.Http", "WebUi", "Site");
        var ended = await Programs.Run("node", [Path.Combine(Clients, "node_modules", "typescript", "bin", "tsc"), "-p", site]);
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");
    }

    [Theory]
    [InlineData("slow", "no_reply|slow_replies")]
    [InlineData("slow-disk", "slow_writes")]
    public async Task A_node_that_the_playground_slows_down_is_reported_until_it_is_sped_up(string action, string reasons)
    {
        await using var cluster = await RealCluster.UpWithDefaults(nodes: 3, Offset);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{cluster.HttpPort(1)}/page/") };
        var id = (await cluster.Api(3).Get("status")).GetProperty("node_id").GetString();
        Assert.Equal(HttpStatusCode.OK, await Ask(http, "POST", $"api/playground/{action}?node=3"));
        var reported = UntilReported();
        // Only requests reveal a slow node, and node 1 sends none to node 3 for a key that node 2 leads.
        for (var key = 0; !reported.IsCompleted; key++) await cluster.Redis(1, "SET", $"fruit-{key}", "apple");
        await reported;

        Assert.Equal(HttpStatusCode.OK, await Ask(http, "POST", "api/playground/speed-up?node=3"));
        await Waiting.Until(
            async () => !(await Metrics()).Contains($"member=\"{id}\"", StringComparison.Ordinal), "node 3 has recovered");

        async Task UntilReported()
        {
            await Waiting.Until(
                async () => Regex.IsMatch(await Metrics(), $"kv_members_slow.*member=\"{id}\".*reason=\"({reasons})\""),
                "the metric reports node 3");
            await Waiting.Until(
                async () => await cluster.Kv("status") is { ExitCode: 0 } status
                    && status.Errors.Contains("node 3 is slow: ", StringComparison.Ordinal),
                "kv status reports node 3");
        }

        Task<string> Metrics() => http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
    }

    [Fact]
    public async Task The_playground_controls_only_processes_that_kv_up_started()
    {
        await using var cluster = await RealCluster.UpWithDefaults(nodes: 1, Offset);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{cluster.HttpPort(1)}/page/") };
        Assert.Equal(HttpStatusCode.OK, await Ask(http, "POST", "api/playground/heal"));
        foreach (var own in (string[])["stop?node=1", "freeze?node=1", "slow?node=1", "split?node=1", "start?node=1"])
            Assert.Equal(HttpStatusCode.Conflict, await Ask(http, "POST", $"api/playground/{own}"));
        foreach (var wrong in
            (string[])["stop", "stop?node=2", "thaw?node=--help", "split?node=x", $"freeze?node={cluster.Pid(1)}"])
            Assert.Equal(HttpStatusCode.BadRequest, await Ask(http, "POST", $"api/playground/{wrong}"));
        Assert.Equal(HttpStatusCode.NotFound, await Ask(http, "GET", "api/through/1/v1/status"));

        var copy = Directory.CreateDirectory(Path.Combine(cluster.Folder, "copy")).FullName;
        File.Copy(Path.Combine(cluster.Folder, "cluster.json"), Path.Combine(copy, "cluster.json"));
        Assert.Contains(
            "does not run from", (await Programs.Kv("play", "stop", "1", "--data", copy)).Errors, StringComparison.Ordinal);
        foreach (var slowdown in (string[])["slow", "slow-disk"])
            Assert.Contains(
                "does not run from", (await Programs.Kv("play", slowdown, "1", "--data", copy)).Errors, StringComparison.Ordinal);
        Assert.Equal("node 1 is frozen", (await cluster.Kv("play", "freeze", "1")).Output);
        Assert.Equal(new Ended(0, "1 nodes stopped", ""), await cluster.Kv("down"));

        // Start the node manually, with the same files and the same variable.
        var config = Path.Combine(cluster.Folder, "1", "node.conf");
        using var byHand = Process.Start(
            new ProcessStartInfo(
                "dotnet", [Programs.Server, "--config", config, "--set", "kv-store.listeners.http.password=secret"])
            {
                Environment = { ["KV_UP_PROGRAM"] = Programs.Cli },
                RedirectStandardOutput = true,
            })!;
        try
        {
            await Waiting.Until(
                async () => (await Programs.Run("curl", ["-s", $"127.0.0.1:{cluster.HttpPort(1)}"])).Output == "ok",
                "the node is ready");
            foreach (var path in (string[])["", "main.js", "api/cluster"])
                Assert.Equal(HttpStatusCode.Unauthorized, await Ask(http, "GET", path));
            http.DefaultRequestHeaders.Authorization = new(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes("default:secret")));
            Assert.EndsWith(
                "\"playground\":null}", await http.GetStringAsync(new Uri("api/cluster", UriKind.Relative)),
                StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.Forbidden, await Ask(http, "POST", "api/playground/heal"));
            Assert.Equal(HttpStatusCode.Forbidden, await Ask(http, "GET", "api/through/1/v1/explain?key=a"));
            var signedIn = await Programs.Run(
                "node", [Path.Combine(Clients, "page-sign-in.mjs"), $"http://127.0.0.1:{cluster.HttpPort(1)}", "secret"]);
            Assert.True(signedIn.ExitCode == 0, $"{signedIn.Output}\n{signedIn.Errors}");
        }
        finally
        {
            byHand.Kill();
            await byHand.WaitForExitAsync();
        }
    }

    private static async Task<HttpStatusCode> Ask(HttpClient http, string method, string path)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using var answer = await http.SendAsync(request);
        return answer.StatusCode;
    }
}
