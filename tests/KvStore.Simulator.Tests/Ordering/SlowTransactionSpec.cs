using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Ports.Transactions;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Simulator.Redis;
using static KvStore.Simulator.Tests.Redis.RedisScript;

namespace KvStore.Simulator.Tests.Ordering;

/// <summary>A transaction that recovery aborts takes effect before the next commands of its connection, or not at all.</summary>
public sealed class SlowTransactionSpec
{
    /// <summary>Recovery leaves a part with this many keys alone for longer than the test holds it.</summary>
    private const int HeldKeys = 200;

    /// <summary>A transaction keeps only the partitions above the one that it waits for, and some of these are.</summary>
    private static readonly string[] Keys = [.. Enumerable.Range(0, 12).Select(number => $"key{number}")];

    [Theory]
    [InlineData(RedisCluster.Default, false)]
    [InlineData(RedisCluster.Default, true)]
    [InlineData(RedisCluster.Strong, false)]
    public void It_does_not_overwrite_a_later_write(string bucket, bool usesMulti) => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0, bucket);
        var holder = new OpenTransaction(cluster.Nodes.Listener(1)!.Spaces.Gateway);
        Assert.NotNull((await holder.Hold([PartWithManyKeys(bucket)])).Replies);
        var write = $"MSET {string.Join(' ', Keys.Select(key => $"{key} old"))} {{held}}0 old";
        string[] commands = [.. usesMulti ? ["MULTI", write, "EXEC"] : new[] { write }, .. Keys.Select(key => $"SET {key} new")];

        client.Send(commands);
        await world.Delay(4.2 * Second);
        holder.Abort();

        Assert.DoesNotContain(await client.Receive(commands.Length), reply => reply.Kind == '-');
        foreach (var key in Keys) await client.Expect($"GET {key}", "$new");
        await client.Expect("GET {held}0", "$old");
    });

    [Fact]
    public void One_that_is_aborted_after_the_next_command_has_started_is_refused() => Run(async (world, cluster) =>
    {
        var client = await cluster.Connect(0);
        await client.Expect("MSET a 0 b 0", "+OK");
        await world.Delay(Second);
        var coordinator = cluster.Nodes.Machine(0);
        coordinator.Process.Observer = message =>
        {
            if (IsProposal(message)) coordinator.Pause();
        };

        client.Send("MSET a old b old", "SET a new");
        await world.Delay(4.5 * Second);
        coordinator.Process.Observer = null;
        coordinator.Resume();

        Assert.Equal(['-', '+'], (await client.Receive(2)).Select(reply => reply.Kind));
        await client.Expect("GET a", "$new");
        await client.Expect("GET b", "$0");
    });

    private static bool IsProposal(object message) => message is MessageBatch batch
        ? Array.Exists(batch.Entries, entry => IsProposal(entry.Message))
        : message is InternalCommand { Command.Kind: InvocationKind.Rows };

    private static TransactionPart PartWithManyKeys(string bucket)
    {
        var writes = Enumerable.Range(0, HeldKeys).Select(key => CommandSession.InvocationOf(["SET", $"{{held}}{key}", "1"]));
        var first = new BucketKey(BucketName.Create(bucket), Key.Of("{held}0"));
        return new TransactionPart(first, InvocationCodec.Encode(Transaction.Of([], writes)));
    }
}
