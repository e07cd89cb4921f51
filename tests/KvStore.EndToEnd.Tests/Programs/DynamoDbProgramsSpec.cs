using System.Text.Json;
using Xunit.Abstractions;
using static KvStore.EndToEnd.DynamoDbProgram;

namespace KvStore.EndToEnd;

/// <summary>
/// Programs written for DynamoDB keep working while a node that leads a third of the partitions is killed. They are connected to
/// the other two nodes, which check their signatures.
/// </summary>
[Trait("Part", "programs")]
public sealed class DynamoDbProgramsSpec(ITestOutputHelper output)
{
    private static readonly int Rounds = TestLength.Of(2, 30);

    public static TheoryData<int> Victims => TestLength.IsLong ? [1, 2, 3] : [3];

    private static (string Name, string[] Command)[] All =>
    [
        ("AWS CLI", ["bash", Source("dynamodb-cli.sh")]),
        ("boto3", ["/usr/bin/python3", Source("dynamodb_boto3.py")]),
        ("JavaScript SDK", ["node", Programs.NodeScript("dynamodb-sdk.mjs")]),
        (".NET document model", ["dotnet", Programs.Beside("KvStore.DynamoDbApplications"), "documents"]),
        (".NET object model", ["dotnet", Programs.Beside("KvStore.DynamoDbApplications"), "objects"]),
        ("ElectroDB", ["node", Programs.NodeScript("dynamodb-electrodb.mjs")]),
        ("Powertools", ["node", Programs.NodeScript("dynamodb-powertools.mjs")]),
        ("dynamodb-admin", ["node", Programs.NodeScript("dynamodb-admin.mjs")]),
        ("Terraform's lock", ["node", Programs.NodeScript("dynamodb-lock.mjs")]),
    ];

    [Theory]
    [MemberData(nameof(Victims))]
    public async Task SDKs_and_tools_do_their_usual_work_while_a_node_is_killed(int victim)
    {
        await using var cluster = await RealCluster.UpWithSetting(
            nodes: 3, TestPorts.OffsetOf(nameof(DynamoDbProgramsSpec)), "KV_STORE__CLUSTER__SECRET=a long random string");
        var key = await NewAccessKey(cluster);
        string[] survivors = [.. Enumerable.Range(1, 3).Where(node => node != victim).Select(cluster.DynamoDbEndpoint)];
        var programs = new List<DynamoDbProgram>();
        try
        {
            // Each call of the CLI starts Python, so it gets its first round before the others compete for the CPU.
            foreach (var group in new[] { All[..1], All[1..] })
            {
                programs.AddRange(group.Select(one => new DynamoDbProgram(one.Name, [.. one.Command, .. survivors], key)));
                await Task.WhenAll(programs.TakeLast(group.Length).Select(program => program.UntilItFinishes(moreRounds: 1)));
            }
            await cluster.Kill(victim);
            await Task.WhenAll(programs.Select(async program =>
            {
                await program.UntilItFinishes(Rounds);
                await program.Verify();
            }));
        }
        finally
        {
            foreach (var program in programs)
            {
                await program.DisposeAsync();
                output.WriteLine($"{program}");
            }
        }
    }

    private static async Task<(string Id, string Secret)> NewAccessKey(RealCluster cluster)
    {
        Assert.Equal(0, (await cluster.Kv("account", "create", "programs", "--role", "admin", "--no-password")).ExitCode);
        using var added = JsonDocument.Parse((await cluster.Kv("account", "access-key", "add", "programs", "--json")).Output);
        var key = added.RootElement;
        return (key.GetProperty("access_key_id").GetString()!, key.GetProperty("secret_access_key").GetString()!);
    }
}
