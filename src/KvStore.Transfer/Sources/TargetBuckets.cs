using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Transfer.Sources;

/// <summary>The rules for the buckets that hold a copy of Redis's keys.</summary>
internal static class TargetBuckets
{
    /// <exception cref="TransferAbortedException">There is no such bucket for keys.</exception>
    public static BucketDefinition ToRead(BucketCatalogue catalogue, BucketName name)
    {
        if (name.IsReserved)
            throw new TransferAbortedException($"Bucket '{name}' is reserved for internal use. Use another one.");
        return catalogue.Find(name)
            ?? throw new TransferAbortedException($"There is no bucket '{name}'. Create it with kv bucket create {name}.");
    }

    /// <exception cref="TransferAbortedException">The bucket is missing, or would not keep an exact copy.</exception>
    public static BucketDefinition ToWrite(BucketCatalogue catalogue, BucketName name)
    {
        var bucket = ToRead(catalogue, name);
        var reason = bucket switch
        {
            { Evicts: true } => "evicts keys. Remove its size limit until the move is complete",
            { DefaultTtl: not null } => "has a default time to live. Remove it until the move is complete",
            _ when ProjectionKeys.IsProjection(name, bucket.IsStrong) => "belongs to a projection. Use another one",
            _ => null,
        };
        return reason is null ? bucket : throw new TransferAbortedException($"Bucket '{name}' {reason}.");
    }
}
