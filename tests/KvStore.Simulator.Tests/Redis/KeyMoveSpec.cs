using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Node.RingOwner;
using KvStore.Simulator.Machines;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Redis;

/// <summary>MOVE leaves a key in exactly one database, whatever competes with it or fails.</summary>
[Trait("Run", "Release")]
public sealed class KeyMoveSpec
{
    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void Opposite_moves_of_one_key_all_end_and_alternate(string bucket) => Run(async (_, cluster) =>
    {
        await cluster.Ask(bucket, "SET k v");
        var balances = await Task.WhenAll(Enumerable.Range(0, 6).Select(async worker =>
        {
            var connection = await cluster.Connect(worker % 3, bucket);
            var balance = 0;
            await connection.Ask($"SELECT {worker % 2}");
            for (var i = 0; i < 5; i++)
            {
                var reply = $"{await connection.Ask($"MOVE k {1 - worker % 2}")}";
                Assert.Matches("^:[01]$", reply);
                if (reply == ":1") balance += 1 - 2 * (worker % 2);
            }
            return balance;
        }));

        Assert.Equal($":{1 - balances.Sum()} :{balances.Sum()}", await InBoth(cluster, bucket, "EXISTS k"));
    });

    [Theory]
    [InlineData(BucketPolicy.Siblings)]
    [InlineData(BucketPolicy.LastWriterWins)]
    public void A_permanent_key_stays_so_in_a_database_with_a_default_time_to_live(BucketPolicy policy) =>
        Run(async (_, cluster) =>
        {
            foreach (var name in (string[])["db5", "db6"])
            {
                var database = new BucketChange.Create(BucketName.Create(name), policy, Quorum.OfMajorities(3));
                var create = new RingCommands.ChangeBucket(database with { DefaultTtl = 100 * Second });
                await cluster.Nodes.Node(0)!.RingOwner.Ask(create, Timeout.InfiniteTimeSpan);
                await cluster.Nodes.Settled();
            }
            var client = await cluster.Connect();
            string[] commands =
            [
                "SELECT 5", "SET s v", "HSET h f v", "SET expiring v EX 5000", "PERSIST s", "PERSIST h", "COPY s copy DB 6",
                "MOVE s 6", "MOVE h 6", "MOVE expiring 6", "SELECT 6",
            ];
            foreach (var command in commands) Assert.Matches("^(\\+OK|:1)$", $"{await client.Ask(command)}");

            foreach (var key in (string[])["s", "h", "copy"]) await client.Expect($"TTL {key}", ":-1");
            Assert.Matches("^:(4...|5000)$", $"{await client.Ask("TTL expiring")}");
        });

    [Theory]
    [InlineData(RedisCluster.Default)]
    [InlineData(RedisCluster.Strong)]
    public void No_key_is_lost_or_doubled_in_a_power_cut(string bucket) => CutPowerDuringMoves(bucket, seed: 1);

    [Fact]
    [Trait("Run", "Long")]
    public void No_fresh_seed_loses_or_doubles_a_key() => Assert.All(
        LongForm.Seeds(50), seed => CutPowerDuringMoves(seed % 2 == 0 ? RedisCluster.Default : RedisCluster.Strong, seed));

    private static void CutPowerDuringMoves(string bucket, int seed) => Run(
        async (world, cluster) =>
        {
            string[] keys = [.. Enumerable.Range(0, 30).Select(i => $"key{i}")];
            foreach (var key in keys) await cluster.Ask(bucket, $"RPUSH {key} a b c");
            foreach (var key in keys)
            {
                _ = Work(await cluster.Connect(bucket: bucket), key);
                await cluster.Think(3);
            }
            await world.Delay(Second / 20);
            for (var node = 0; node < 3; node++) cluster.Nodes.Crash(node, CrashKind.Silent);
            for (var node = 0; node < 3; node++) await cluster.Nodes.Start(node);
            do await world.Delay(5 * Second);
            while (ReservationsLeft.In(cluster.Nodes).Any());

            var places = new SortedSet<string>(StringComparer.Ordinal);
            foreach (var key in keys) places.Add(await InBoth(cluster, bucket, $"LLEN {key}"));
            Assert.Equal(":0 :3, :3 :0", string.Join(", ", places));
        },
        (ulong)seed);

    private static async Task Work(RedisConnection connection, string key)
    {
        for (var to = 1; !connection.IsClosed; to = 1 - to)
        {
            await connection.Ask($"MOVE {key} {to}");
            if (!connection.IsClosed) await connection.Ask($"SELECT {to}");
        }
    }

    private static async Task<string> InBoth(RedisCluster cluster, string bucket, string command) =>
        $"{await cluster.Ask(bucket, command)} {await cluster.Ask("db1", command)}";
}
