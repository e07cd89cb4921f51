using System.Xml.Linq;
using KvStore.Client;
using KvStore.Client.Typed;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Transport;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace KvStore.Hosting.DataProtection;

/// <summary>
/// Keeps Data Protection's keys as the elements of a list. Microsoft's Redis repository does the same, so the list that it has
/// written can be imported. Storing a key needs a majority of the list's replicas. Thread-safe.
/// </summary>
internal sealed class KvXmlRepository(KvClient client, BucketName bucket, string key) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        var elements = client.ExecuteAsync(bucket.Value, "LRANGE", key, 0, -1).GetAwaiter().GetResult();
        return [.. elements.AsList().Select(element => XElement.Parse(element.AsText()!))];
    }

    public void StoreElement(XElement element, string friendlyName) =>
        CallerContext.Without(() => Store(element.ToString(SaveOptions.DisableFormatting))).GetAwaiter().GetResult();

    private async Task Store(string xml)
    {
        var definition = await new BucketKeys(client, bucket).Definition(CancellationToken.None);
        if (definition is { MaxBytes: > 0, WhenFull: WhenFull.Evict })
            throw new InvalidOperationException(
                $"Bucket '{bucket}' evicts keys, which would end all sessions and logins. Nothing was stored. "
                + "Pass another bucket to PersistKeysToKvStore.");
        await client.TransactAsync(bucket.Value, transaction =>
        {
            transaction.Queue("RPUSH", key, xml);
            // A new list gets the bucket's default time to live.
            transaction.Queue("PERSIST", key);
            return Task.CompletedTask;
        });
    }
}
