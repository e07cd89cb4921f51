using KvStore.Simulator.Expectations;

namespace KvStore.EndToEnd.Users;

/// <summary>
/// A node with default settings and a damaged block leaves, while clients write and delete through every port. It and one of its
/// receivers are each killed while images are on their way.
/// </summary>
[Trait("Part", "faults")]
public sealed class InterruptedMoveSpec
{
    private const int Size = 4, Source = 4, Receiver = 1;

    /// <summary>The stored keys give each partition an image of about 1 MB. Every tenth is deleted.</summary>
    private const int StoredKeys = 32_000, ValueBytes = 8_000, DeletedEvery = 10;

    private const int UserKeys = 2_000, Connections = 16;

    [Fact]
    public async Task Nothing_is_lost_or_revived_and_the_damage_does_not_spread()
    {
        var offset = TestPorts.OffsetOf(nameof(InterruptedMoveSpec));
        await using var cluster = new RealCluster(Size, offset);
        var started = await cluster.Kv("up", "--nodes", $"{Size}", "--port-offset", $"{offset}", "--detach", "--json");
        var staying = AnnouncedNode.AllIn(started.EnsureSuccess("kv up"))[..^1];
        await StoreKeys(staying[0]);
        await cluster.Stop(Source);
        DamageLargestTable(cluster.DataOf(Source), position: 0.5);
        await cluster.Up();

        var faults = new FaultLog(Size) { ClockSkew = TimeSpan.FromMilliseconds(50) };
        await using var users = new RealUsers(cluster, staying, UserKeys);
        await users.UntilEveryPortHasWritten();
        (await cluster.Kv("leave", $"{Source}")).EnsureSuccess("kv leave");
        await RingChanges.Commit(staying[0].Api);
        foreach (var node in (int[])[Source, Receiver])
        {
            await Waiting.Until(() => IsReceiving(staying[Receiver - 1]), "an image is on its way", everyMilliseconds: 10);
            var fault = faults.Down(users.Now, node - 1);
            await cluster.Kill(node);

            // The first block may have been healed before the move began.
            if (node == Source) DamageLargestTable(cluster.DataOf(Source), position: 0.8);
            await cluster.Up();
            fault.Ended = users.Now;
        }
        await RingChanges.UntilSettled(staying[1].Api);
        await users.Stop();
        var healingBegan = users.Now;
        await Waiting.UntilHintsAreDelivered(staying.Select(node => node.Api));
        faults.Healed(healingBegan, users.Now);

        await users.ReadEverything();
        var violations = UserChecker.Check(users.Load.Calls, faults);
        Assert.True(violations.Count == 0, $"{violations.Count} keys:\n{string.Join('\n', violations.Take(20))}");
        await ForEachKey(staying[0], async (redis, key) =>
            Assert.Equal(key % DeletedEvery == 0 ? null : ValueOf(key), (await redis.Ask(["GET", NameOf(key)])).Text));
        Assert.Contains("is damaged", cluster.Log(Source), StringComparison.Ordinal);
        await Waiting.UntilTreesAreEqual(staying.Select(node => node.Api));
        await cluster.Down();
        foreach (var node in Enumerable.Range(1, staying.Length))
        {
            Assert.DoesNotContain("is damaged at", cluster.Log(node), StringComparison.Ordinal);
            (await Programs.Kv("verify", cluster.DataOf(node))).EnsureSuccess("kv verify");
        }
    }

    private static string NameOf(int key) => $"stored{key}";

    /// <summary>Random digits, so that compression leaves enough bytes to move.</summary>
    private static string ValueOf(int key) => new Random(key).GetHexString(ValueBytes);

    private static Task StoreKeys(AnnouncedNode node) => ForEachKey(node, async (redis, key) =>
    {
        Assert.Equal("OK", (await redis.Ask(["SET", NameOf(key), ValueOf(key)])).Text);
        if (key % DeletedEvery == 0) Assert.Null((await redis.Ask(["DEL", NameOf(key)])).Error);
    });

    private static Task ForEachKey(AnnouncedNode node, Func<RespClient, int, Task> action) =>
        Task.WhenAll(Enumerable.Range(0, Connections).Select(async first =>
        {
            using var redis = await RespClient.Connect(node.Redis.Port);
            for (var key = first; key < StoredKeys; key += Connections) await action(redis, key);
        }));

    private static void DamageLargestTable(string directory, double position)
    {
        var table = new DirectoryInfo(directory).EnumerateFiles("*.sst", SearchOption.AllDirectories).MaxBy(file => file.Length)!;
        using var bytes = table.Open(FileMode.Open);
        bytes.Position = (long)(bytes.Length * position);
        var sound = bytes.ReadByte();
        bytes.Position--;
        bytes.WriteByte((byte)~sound);
    }

    private static async Task<bool> IsReceiving(AnnouncedNode node) =>
        (await node.Api.Get("ring/transfers")).GetProperty("images").EnumerateArray()
        .Any(image => image.GetProperty("direction").GetString() == "in" && image.GetProperty("total_bytes").GetInt64() > 0);
}
