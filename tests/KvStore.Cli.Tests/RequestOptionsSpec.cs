using KvStore.Cli.Backups;
using KvStore.Cli.Commands;
using KvStore.Cli.Keys;
using KvStore.Cli.Nodes;
using KvStore.Core.Coordination;

namespace KvStore.Cli;

/// <summary>A quorum option changes only its own number.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class RequestOptionsSpec
{
    [Theory]
    [InlineData(false, "--strict", "5 4 5 1 2 3 False")]
    [InlineData(false, "--dw 1", "5 4 5 1 2 1 True")]
    [InlineData(false, "--w 3 --pw 0", "5 4 3 1 0 3 True")]
    [InlineData(true, "--r 2", "5 2 5 1 2 3 True")]
    [InlineData(true, "--pr 3", "5 4 5 3 2 3 True")]
    [InlineData(true, "--n 1", "1 1 1 1 1 1 True")]
    public void Omitted_numbers_are_those_of_the_bucket(bool isRead, string line, string expected)
    {
        var options = new RequestOptions(isRead);
        var parsed = HttpVerb.Declare("verb", "", new ClusterOptions(), options.All).Parse(line);
        var bucket = Quorum.Create(n: 5, r: 4, w: 5, pr: 1, pw: 2, dw: 3);

        var quorum = options.Override(parsed, bucket);

        Assert.Equal(expected, $"{quorum.N} {quorum.R} {quorum.W} {quorum.PR} {quorum.PW} {quorum.DW} {quorum.Sloppy}");
        Assert.False(options.Override(parsed, bucket.Strict).Sloppy);
    }

    [Fact]
    public async Task A_bucket_with_one_replica_accepts_the_options()
    {
        await using var node = await CommandNode.Start();
        await node.Kv("bucket create single --n 1");

        await node.Kv("put k v --bucket single --strict");
        await node.Says("get k --bucket single --pr 1 --json", "\"found\":true");
        await node.Kv("delete k --bucket single --dw 1");
    }
}
