using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Tests DynamoDB's transactions and streams on node processes. The program also uses the nodes that fail.</summary>
[Trait("Part", "programs")]
public sealed class TableTransactionsSpec(ITestOutputHelper output)
{
    private static readonly int Rounds = TestLength.Of(3, 50);

    [Fact]
    public async Task Transfers_keep_their_sum_and_their_stream_rebuilds_the_table_through_faults_and_a_join()
    {
        await using var group = await NodeGroup.Up(
            nodes: 3, TestPorts.OffsetOf(nameof(TableTransactionsSpec)), "kv-store.listeners.dynamodb.enabled = on",
            cuttable: true);
        var endpoints = group.Nodes.Select(node => $"http://127.0.0.1:{node.Ports.DynamoDb}");
        await using var bank = new DynamoDbProgram(
            "bank", ["/usr/bin/python3", DynamoDbProgram.Source("dynamodb_bank.py"), .. endpoints], ("any", "any"));
        try
        {
            await bank.UntilItFinishes(Rounds);
            await group[1].Kill();
            await bank.UntilItFinishes(Rounds);
            await group.Restart(1);
            group.Proxy!.Split([2], [1, 3]);
            await bank.UntilItFinishes(Rounds);
            group.Proxy.Heal();
            await Task.WhenAll(group.Nodes.Select(node => node.Kill()));
            await Task.WhenAll(group.Restart(1), group.Restart(2), group.Restart(3));
            await group.UntilConnected();

            group.Join();
            await RingChanges.UntilStaged(group[1].Api);
            await RingChanges.Commit(group[1].Api);
            await group[3].Kill();
            await bank.UntilItFinishes(Rounds);
            await group.Restart(3);
            await RingChanges.UntilSettled(group[1].Api);
            await bank.UntilItFinishes(Rounds);
            await bank.Verify();
        }
        finally
        {
            output.WriteLine($"{bank}");
        }
    }
}
