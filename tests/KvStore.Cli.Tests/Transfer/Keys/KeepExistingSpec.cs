using System.Text;
using KvStore.Cli.Backups;
using KvStore.Cli.Nodes;
using KvStore.Core.Identity;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer.Keys;

/// <summary>An import with --keep-existing decides and writes in one step.</summary>
[Collection(nameof(JsonOutputSpec))]
[Trait("Run", "Release")]
public sealed class KeepExistingSpec
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public async Task Of_two_concurrent_imports_of_a_key_the_later_one_keeps_the_value_of_the_earlier(int siblings, bool isAdmin)
    {
        await using var node = await CommandNode.Start();
        await using var client = await DataAccess.Connect(node.AsContext(), ClusterReader.RequestTimeout);
        var bucket = (await client.GetRingAsync()).Buckets.Find(BucketName.Default)!;

        foreach (var key in Enumerable.Range(0, 20).Select(number => $"key-{number}"))
        {
            var written = await Task.WhenAll(Import(key, session: 1), Import(key, session: 3));

            Assert.Single(written, isWritten => isWritten);
            Assert.EndsWith($"{(written[0] ? 1 : 3)}-{siblings}", node.Ask("default", $"GET {key}"), StringComparison.Ordinal);
        }

        Task<bool> Import(string key, ulong session)
        {
            var retries = new RetryPolicy(ClusterReader.RequestTimeout, CancellationToken.None);
            var writer = new ClusterWriter(client, retries, session, keepsExisting: true, isAdmin, CancellationToken.None);
            var rows = Enumerable.Range(1, siblings).Select(sibling =>
                new FileRow(bucket.Name, Key.Of(key), Encoding.UTF8.GetBytes($"{session}-{sibling}"), 0, sibling)
                {
                    Line = (10 * int.Parse(key[4..], null)) + sibling,
                });
            return writer.Write(bucket, new ImportEntry(bucket.Name, [.. rows]));
        }
    }
}
