using System.Globalization;

namespace KvStore.EndToEnd;

/// <summary>
/// Three of five node processes are lost permanently, and the remaining two continue in a new generation of the ring.
/// </summary>
[Trait("Part", "faults")]
public sealed class RecoverSpec : IAsyncLifetime
{
    private const int Keys = 30;

    private RealCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await RealCluster.Up(nodes: 5, TestPorts.OffsetOf(nameof(RecoverSpec)));

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    [Trait("Run", "Long")]
    public async Task A_ring_without_a_majority_resumes_after_confirmed_recovery_and_the_lost_nodes_never_rejoin()
    {
        for (var i = 0; i < Keys; i++) await _cluster.Redis(1, "KV.PUT", $"k{i}", $"v{i}", "W", "3");
        await Refused("is running; nothing was changed", "", "3", "4", "5");
        Assert.Equal(0, (await _cluster.Kv("down")).ExitCode);

        await Refused("which is a majority", "", "3", "4");
        var asked = await Refused("the confirmation was not typed; nothing was changed", "yes\n", "3", "4", "5");
        var sentence = asked[(asked.IndexOf("type: ", StringComparison.Ordinal) + 6)..].Split('\n')[0];
        var recovered = await Recover(sentence + "\n", "3", "4", "5");
        Assert.True(recovered.ExitCode == 0, recovered.Errors);
        Assert.StartsWith("the ring is 2.2 ", recovered.Output, StringComparison.Ordinal);

        Assert.Equal(0, (await _cluster.Kv("up", "--detach")).ExitCode);
        await Waiting.Until(
            async () => Epochs(await _cluster.Kv("status")).SequenceEqual(["2.2", "2.2"]), "both are in the new generation");
        await Waiting.Until(async () => await AllRead(1) && await AllRead(2), "both know of every key whether it is there");
        Assert.Equal("OK", await _cluster.Redis(1, "SET", "after", "x"));
        Assert.Equal("x", await _cluster.Redis(2, "GET", "after"));

        // A returning node of the old generation learns of the new one and exits. On the next attempt it refuses to start.
        for (var i = 0; i < 2; i++)
        {
            var old = await Programs.Run(
                "dotnet", [Programs.Server, "--config", Path.Combine(_cluster.DataOf(3), "..", "node.conf")]);
            Assert.Equal(0, old.ExitCode);
            Assert.Contains("was removed from the ring", old.Output + old.Errors, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_only_survivor_serves_every_partition_even_if_a_node_was_waiting_to_join()
    {
        for (var i = 0; i < Keys; i++) await _cluster.Redis(1, "KV.PUT", $"k{i}", $"v{i}", "W", "3");
        Assert.Equal(0, (await _cluster.Kv("join")).ExitCode);
        await Task.WhenAll(Enumerable.Range(2, 4).Select(_cluster.Kill));
        var rescue = Path.Combine(_cluster.Folder, "rescue");
        (await _cluster.Kv("backup", rescue, "--accept-risk")).EnsureSuccess("kv backup");
        await _cluster.Down();

        var asked = await Refused("nothing was changed", "no\n", "2", "3", "4", "5");
        var sentence = asked[(asked.IndexOf("type: ", StringComparison.Ordinal) + 6)..].Split('\n')[0];
        var recovered = await Recover(sentence + "\n", "2", "3", "4", "5");
        Assert.True(recovered.ExitCode == 0, recovered.Errors);

        Assert.Equal(0, (await _cluster.Kv("up", "--detach")).ExitCode);
        Assert.True(await AllRead(1));
        Assert.InRange(int.Parse(await _cluster.Redis(1, "DBSIZE"), CultureInfo.InvariantCulture), 1, Keys - 1);

        // The survivor's backup lacks the same partitions.
        string[] keys = [.. Enumerable.Range(0, Keys).Select(i => $"k{i}")];
        string[] restore = ["restore", rescue, "--bucket", "default", "--yes"];
        var deleted = await _cluster.Redis(1, ["DEL", .. keys]);
        Assert.Contains("no complete, readable copy", (await _cluster.Kv(restore)).Errors, StringComparison.Ordinal);
        (await _cluster.Kv([.. restore, "--accept-risk"])).EnsureSuccess("kv restore");
        Assert.Equal(deleted, await _cluster.Redis(1, ["EXISTS", .. keys]));
    }

    /// <summary>Every key is either present or reported absent: a partition that only the lost nodes held starts empty.</summary>
    private async Task<bool> AllRead(int node)
    {
        for (var i = 0; i < Keys; i++)
        {
            if (await _cluster.Redis(node, "GET", $"k{i}") is var value && value != $"v{i}" && value.Length > 0) return false;
            if ((await _cluster.Redis(node, "GET", $"nothing{i}")).Length > 0) return false;
        }
        return true;
    }

    private async Task<string> Refused(string words, string typed, params string[] lost)
    {
        var ended = await Recover(typed, lost);
        Assert.Equal(1, ended.ExitCode);
        Assert.Contains(words, ended.Errors, StringComparison.Ordinal);
        return ended.Errors;
    }

    private Task<Ended> Recover(string typed, params string[] lost) => _cluster.KvTyped(typed, ["recover", "--lost", .. lost]);

    private static IEnumerable<string> Epochs(Ended status) =>
        status.Output.Split('\n').Skip(1).Select(line => line.Split('\t')[4]);
}
