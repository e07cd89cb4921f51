using System.IO.Compression;
using System.Text;
using KvStore.Core.Accounts;
using KvStore.DynamoDb.Tables;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Compressed requests and replies. <see cref="Endpoint"/> verifies the checksum of a compressed reply.</summary>
[Collection(nameof(PortNode))]
public sealed class GzipSpec(PortNode node)
{
    [Theory]
    [InlineData(10, "gzip", false)]
    [InlineData(5_000, "deflate, GZIP;q=0.5", true)]
    [InlineData(5_001, "gzip;q=0, identity", false)]
    [InlineData(300_000, "gzip", true)]
    public async Task A_compressed_item_is_stored_and_a_large_reply_is_compressed(int size, string accepted, bool isCompressed)
    {
        var name = $"'TableName':'gzip-{size}'";
        var value = new string(new Random(1).GetItems<char>("abcdefgh", size));
        await node.Port.CreateTable($"gzip-{size}");
        var put = "{" + name + ",'Item':{'id':{'S':'a'},'v':{'S':'" + value + "'}}}";
        Assert.Equal("{}", (await Send(node.Port, "PutItem", [.. Packed(put[..9]), .. Packed(put[9..])])).Body);
        var read = await node.Port.Send(
            "Scan", $"{{{name},'ConsistentRead':true}}".Replace('\'', '"'), one => one.Headers.Add("Accept-Encoding", accepted));
        Assert.Equal(isCompressed, read.IsCompressed);
        Assert.Equal(value, $"{read.Json["Items"]![0]!["v"]!["S"]}");
    }

    [Fact]
    public async Task A_damaged_or_oversized_body_and_another_coding_are_refused()
    {
        foreach (var body in (byte[][])[[], [.. "{}"u8], Packed("{}")[..^1], Packed("{}")[..^8], [.. Packed("{}"), 1]])
            Assert.Contains("not valid gzip", (await Send(node.Port, "ListTables", body)).Error, StringComparison.Ordinal);
        Assert.Equal(413, (await Send(node.Port, "ListTables", Packed("{}".PadRight(ApiLimits.RequestBytes + 1)))).Status);
        Assert.Contains("but gzip", (await Send(node.Port, "ListTables", [1], "br")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_signature_covers_the_compressed_body()
    {
        using var metrics = new DynamoDbMetrics();
        var accounts = TestAccounts.New(node);
        accounts.OnCatalogue(new AccountCatalogue([TestAccounts.WithKey("packer", Rights.Of(Role.Read))], []));
        var port = await node.Serve(new DynamoDbApi(
            node.Node.OpenTables(waitsForIndexes: false), accounts, new BareHost(), node.Node.RequestMemory, metrics,
            new TestAccounts.Clock(minutes: 0)));
        var signing = new Endpoint(port.Address) { Key = ("packer", TestAccounts.Secret) };
        Assert.Equal(200, (await Send(signing, "DescribeLimits", Packed("{}"))).Status);
    }

    private static Task<Answer> Send(Endpoint port, string operation, byte[] body, string coding = "gzip") =>
        port.Send(operation, body, request => request.Content!.Headers.ContentEncoding.Add(coding));

    private static byte[] Packed(string text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            gzip.Write(Encoding.UTF8.GetBytes(text.Replace('\'', '"')));
        return packed.ToArray();
    }
}
