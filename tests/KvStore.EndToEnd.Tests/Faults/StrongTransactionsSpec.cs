using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Tests transactions, queues and large objects on three node processes whose default bucket is strong.</summary>
[Trait("Part", "faults")]
public sealed class StrongTransactionsSpec(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>The number of tags, which is enough for every node to lead some.</summary>
    private const int Tags = 8;

    private const int Clients = 6;
    private const int Accounts = 4;
    private const int Balance = 100;
    private static readonly int Steps = TestLength.Of(200, 5_000);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-strong-").FullName;
    private readonly ConcurrentBag<string> _pushed = [];
    private readonly ConcurrentBag<(int Client, string Job)> _taken = [];
    private NodeGroup _group = null!;
    private int _jobs;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_group is not null) await _group.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Transfers_keep_their_sum_and_each_job_is_taken_once_through_kills_freezes_and_network_partitions()
    {
        await Up(cuttable: true);
        using (var redis = await RespClient.Connect(_group[1].Ports.Resp))
        {
            foreach (var account in Enumerable.Range(0, Tags).SelectMany(AccountsOf))
                await Waiting.Until(
                    async () => (await redis.Ask("SET", account, $"{Balance}")).Error is null, $"{account} is set");
        }
        int[] ports = [.. _group.Nodes.Select(node => node.Ports.Resp)];
        await using (ReconnectingClients transfers = new(ports, Clients, Transfer), workers = new(ports, Clients, Work))
        {
            await Faults(() => Task.WhenAll(transfers.Go(Steps), workers.Go(Steps)));
            output.WriteLine($"{transfers.Completed} transfers, {workers.Completed} jobs");
        }

        using var reader = await RespClient.Connect(_group[2].Ports.Resp);
        var waiting = new List<string>();
        var done = new List<(int Client, string Job)>();
        for (var tag = 0; tag < Tags; tag++)
        {
            AssertSum(await reader.Ask(["MGET", .. AccountsOf(tag)]));
            waiting.AddRange(await ListOf(reader, $"{{{tag}}}jobs"));
            for (var client = 0; client < Clients; client++)
                done.AddRange((await ListOf(reader, $"{{{tag}}}done-{client}")).Select(job => (client, job)));
        }
        List<string> stored = [.. waiting, .. done.Select(taken => taken.Job)];
        Assert.Distinct(stored);
        Assert.Empty(_pushed.Except(stored));
        Assert.Distinct(_taken.Select(taken => taken.Job));
        Assert.Empty(_taken.Except(done));
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task An_object_larger_than_a_value_survives_a_backup_and_an_export()
    {
        const int fields = 30_000;
        var value = new string('v', 400);
        await Up(cuttable: false);
        using var redis = await RespClient.Connect(_group[1].Ports.Resp);
        foreach (var chunk in Enumerable.Range(0, fields).Chunk(1_000))
            Assert.Equal(
                ":1000", $"{await redis.Ask(["HSET", "big", .. chunk.SelectMany(field => (string[])[$"{field}", value])])}");
        Assert.Contains("version 30", await Kv("explain", "big"), StringComparison.Ordinal);
        await Kv("backup", $"{_folder}/backup");
        await Kv("export", $"{_folder}/keys.jsonl");

        foreach (var load in (string[][])[["restore", $"{_folder}/backup"], ["import", $"{_folder}/keys.jsonl"]])
        {
            Assert.Equal("+OK", $"{await redis.Ask("FLUSHALL")}");
            Assert.Equal(":0", $"{await redis.Ask("EXISTS", "big")}");
            await Kv(load);
            Assert.Equal($":{fields}", $"{await redis.Ask("HLEN", "big")}");
            Assert.Equal(value, (await redis.Ask("HGET", "big", $"{fields - 1}")).Text);
        }
    }

    [Fact]
    public async Task The_policy_of_kv_up_covers_all_databases_survives_a_restart_and_cannot_change()
    {
        await using var cluster = await RealCluster.Up(
            nodes: 1, TestPorts.OffsetOf(nameof(StrongTransactionsSpec)), "--policy", "strong");
        await AssertVersions(1);
        Assert.Equal(0, (await cluster.Kv("down")).ExitCode);
        var refused = await cluster.Kv("up", "--detach", "--policy", "lww");
        Assert.Contains("has the policy strong, which cannot change", refused.Errors, StringComparison.Ordinal);
        Assert.Equal(0, (await cluster.Kv("up", "--detach")).ExitCode);
        await AssertVersions(2);

        async Task AssertVersions(int expected)
        {
            using var redis = await RespClient.Connect(cluster.RespPort(1));
            foreach (var database in (string[])["0", "15"])
            {
                var replies = await redis.AskAll([["SELECT", database], ["INCR", "k"], ["KV.GET", "k"]]);
                Assert.Equal($"{expected}", replies[2]["version"].Text);
            }
        }
    }

    private static string[] AccountsOf(int tag) => [.. Enumerable.Range(0, Accounts).Select(account => $"{{{tag}}}a{account}")];

    private static void AssertSum(RedisReply balances) =>
        Assert.Equal(Accounts * Balance, balances.Items.Sum(balance => int.Parse(balance.Text!)));

    private static async Task<IEnumerable<string>> ListOf(RespClient redis, string key)
    {
        var list = await redis.Ask("LRANGE", key, "0", "-1");
        Assert.Null(list.Error);
        return list.Items.Select(item => item.Text!);
    }

    /// <summary>Writes absolute balances, so a stale read or a lost update changes the sum.</summary>
    private static async Task<bool> Transfer(RespClient redis, int client)
    {
        var accounts = AccountsOf(Random.Shared.Next(Tags));
        Random.Shared.Shuffle(accounts);
        var read = await redis.AskAll([["UNWATCH"], ["WATCH", accounts[0], accounts[1]], ["MGET", .. accounts]]);
        if (read.Any(reply => reply.Error is not null)) return false;
        AssertSum(read[2]);
        var from = int.Parse(read[2].Items[0].Text!);
        var to = int.Parse(read[2].Items[1].Text!);
        var amount = client + 1;
        var written = await redis.AskAll(
            [["MULTI"], ["SET", accounts[0], $"{from - amount}"], ["SET", accounts[1], $"{to + amount}"], ["EXEC"]]);
        return written[^1].Items.Count == 2;
    }

    private async Task Up(bool cuttable) => _group = await NodeGroup.Up(
        nodes: 3, TestPorts.OffsetOf(nameof(StrongTransactionsSpec)), "kv-store.cluster.policy = strong", cuttable);

    private async Task<bool> Work(RespClient redis, int client)
    {
        var job = Interlocked.Increment(ref _jobs);
        var tag = $"{{{job % Tags}}}";
        if ((await redis.Ask("RPUSH", $"{tag}jobs", $"{job}")).Error is null) _pushed.Add($"{job}");
        var moved = await redis.Ask("LMOVE", $"{tag}jobs", $"{tag}done-{client}", "LEFT", "RIGHT");
        if (moved is not { Error: null, Text: { } taken }) return false;
        _taken.Add((client, taken));
        return true;
    }

    private async Task Faults(Func<Task> go)
    {
        for (var round = 0; round < TestLength.Of(1, 3); round++)
        {
            var first = round % 3 + 1;
            var second = (round + 1) % 3 + 1;
            var third = (round + 2) % 3 + 1;
            await go();
            await _group[first].Kill();
            await go();
            await _group.Restart(first);
            await _group[second].Pause();
            await go();
            await _group[second].Resume();
            _group.Proxy!.Split([third], [first, second]);
            await go();
            _group.Proxy.Heal();
            await Task.WhenAll(_group.Nodes.Select(node => node.Kill()));
            await Task.WhenAll(_group.Restart(first), _group.Restart(second), _group.Restart(third));
            await _group.UntilConnected();
        }
        await go();
    }

    private async Task<string> Kv(params string[] arguments)
    {
        var ended = await Programs.Kv([.. arguments, "--node", $"127.0.0.1:{_group[1].Ports.Http}"]);
        Assert.True(ended.ExitCode == 0, ended.Output + ended.Errors);
        return ended.Output;
    }
}
