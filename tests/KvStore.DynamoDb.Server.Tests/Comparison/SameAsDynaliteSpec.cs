using System.Text.Json.Nodes;
using KvStore.DynamoDb.Server.Tests;
using Xunit.Abstractions;

namespace KvStore.DynamoDb.Server.Comparison;

/// <summary>
/// Generated item requests get the same replies as from dynalite, except for the <see cref="KnownDifferences"/>.
/// </summary>
[Collection(nameof(PortNode))]
[Trait("Run", "Release")]
public sealed class SameAsDynaliteSpec(PortNode node, ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly (int Seeds, int RequestsPerSeed) Size =
        TestLength.IsLong ? (40, 750) : (2, 400);

    private static readonly int Count = Size.Seeds * Size.RequestsPerSeed;

    private readonly DifferenceReport _differences = new();
    private DynaliteServer _dynalite = null!;

    public async Task InitializeAsync() => _dynalite = await DynaliteServer.Start();

    public Task DisposeAsync()
    {
        _dynalite.Dispose();
        return Task.CompletedTask;
    }

    /// <summary>No difference is tolerated here.</summary>
    [Fact]
    public async Task Sequences_of_requests_get_the_same_replies_and_leave_the_same_items()
    {
        var accepted = 0;
        var failedConditions = 0;
        for (var seed = 0; seed < Size.Seeds; seed++)
        {
            // Sizes differ for text that is not ASCII, so a sequence has either such text or consumed capacity.
            var tables = ComparedTable.All($"sequence-{seed}");
            var isAscii = seed % 2 == 0;
            var requests =
                new GeneratedRequests(new GeneratedValues(new Random(seed), isAscii), tables, asksForCapacity: isAscii);
            foreach (var table in tables) await Create(table);
            for (var i = 0; i < Size.RequestsPerSeed; i++)
            {
                var (operation, request) = requests.Next();
                var reply = await Compare(operation, request, tables);
                if (!ComparableReplies.IsError(reply)) accepted++;
                if (reply.Contains("ConditionalCheckFailed", StringComparison.Ordinal)) failedConditions++;
            }
            foreach (var table in tables) await Compare("Scan", new JsonObject { ["TableName"] = table.Name }, tables);
        }
        output.WriteLine($"{Count} requests, {accepted} succeeded, {failedConditions} failed their condition");
        _differences.AssertEmpty();
        Assert.InRange(accepted, Count / 2, Count * 9 / 10);
    }

    /// <summary>The tables do not exist, so a request that is still valid changes nothing.</summary>
    [Fact]
    public async Task Damaged_requests_get_the_same_errors()
    {
        var values = new GeneratedValues(new Random(41), isAscii: true);
        var tables = ComparedTable.All("missing");
        var requests = new GeneratedRequests(values, tables, asksForCapacity: true);
        var mutations = new Mutations(values);
        var errors = new List<string>();
        var tolerated = new List<string>();
        for (var i = 0; i < Count; i++)
        {
            var (operation, request) = requests.Next();
            mutations.Apply(request);
            var (expected, actual) = await Replies(operation, request, tables);
            if (expected == actual) errors.Add(actual);
            else if (KnownDifferences.Explain(new(operation, request, expected, actual)) is { } reason) tolerated.Add(reason);
            else _differences.Add(new(operation, request, expected, actual));
        }
        var valid = errors.Count(error => error.Contains("ResourceNotFound", StringComparison.Ordinal));
        output.WriteLine($"{Count} requests, {valid} still valid, {errors.Distinct().Count()} distinct errors");
        foreach (var (reason, count) in tolerated.CountBy(reason => reason)) output.WriteLine($"{count} tolerated: {reason}");
        _differences.AssertEmpty();
        Assert.InRange(tolerated.Count, 0, Count / 50);
        Assert.InRange(errors.Distinct().Count(), 100, int.MaxValue);
    }

    [Fact]
    public async Task Each_known_difference_shows_in_its_example()
    {
        var table = ComparedTable.All("known")[^1];
        await Create(table);
        await Assert.AllAsync(KnownDifferences.All, async known =>
        {
            var expected = await Reply(_dynalite.Port, known);
            var actual = await Reply(node.Port, known);
            var part = known.Expected.Replace('\'', '"');
            Assert.True(
                actual.Contains(part, StringComparison.Ordinal) && !expected.Contains(part, StringComparison.Ordinal),
                $"{known.Reason}\n  dynalite: {expected}\n  KvStore:  {actual}");
        });

        async Task<string> Reply(Endpoint port, Difference known)
        {
            await port.Do("PutItem", $"{{'TableName':'{table.Name}','Item':{{{KnownDifferences.Item}}}}}");
            return (await port.Send(known.Operation, $"{{'TableName':'{table.Name}',{known.Members}}}".Replace('\'', '"'))).Body;
        }
    }

    private async Task<string> Compare(string operation, JsonObject request, ComparedTable[] tables)
    {
        var (expected, actual) = await Replies(operation, request, tables);
        if (expected == actual) return actual;
        _differences.Add(new(operation, request, expected, actual));

        // After a crash, dynalite keeps the item locked.
        if (expected.StartsWith("500 {", StringComparison.Ordinal)) _differences.AssertEmpty();

        // After a different write the items may differ too, which would hide later differences among its consequences.
        if (operation is "GetItem" or "BatchGetItem" or "Query" or "Scan") return actual;
        foreach (var table in tables) await Task.WhenAll(Empty(_dynalite.Port, table), Empty(node.Port, table));
        return actual;
    }

    private static async Task Empty(Endpoint port, ComparedTable table)
    {
        var scan = $"{{'TableName':'{table.Name}','ProjectionExpression':'{string.Join(',', table.KeyNames)}'}}";
        foreach (var key in (await port.Do("Scan", scan))["Items"]!.AsArray())
            await port.Do("DeleteItem", $"{{'TableName':'{table.Name}','Key':{key!.ToJsonString()}}}");
    }

    private async Task<(string Expected, string Actual)> Replies(string operation, JsonObject request, ComparedTable[] tables)
    {
        var expected = ComparableReplies.Of(_dynalite.Port, operation, request.ToJsonString(), tables);
        var actual = await ComparableReplies.Of(node.Port, operation, request.ToJsonString(), tables);
        return (TodaysReplies.Of(operation, request, await expected), actual);
    }

    /// <summary>dynalite activates a table on a timer, so it is asked until it has.</summary>
    private async Task Create(ComparedTable table)
    {
        await node.Port.Do("CreateTable", table.CreateRequest().ToJsonString());
        var description = (await _dynalite.Port.Do("CreateTable", table.CreateRequest().ToJsonString()))["TableDescription"]!;
        for (var left = 10_000; (string?)description["TableStatus"] != "ACTIVE"; left--)
        {
            Assert.NotEqual(0, left);
            description = (await _dynalite.Port.Do("DescribeTable", $"{{'TableName':'{table.Name}'}}"))["Table"]!;
        }
    }
}
