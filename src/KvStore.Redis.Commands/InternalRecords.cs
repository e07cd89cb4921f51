using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Commands;

/// <summary>What a restore may write to the reserved buckets: the function libraries and its own progress.</summary>
internal static class InternalRecords
{
    private const int DigestLength = 40;

    public static bool MayRestore(BucketName bucket, RestoredKey key)
    {
        if (!bucket.IsReserved) return true;
        if (key is not { Part: null, Values: [{ ExpiresAt: 0, Bytes: var value }] }) return false;
        var name = new BucketKey(bucket, key.Key);
        return name == FunctionBucket.Libraries ? FunctionCatalogue.Read(value) is not null
            : name == FunctionBucket.Digest ? value.Length == DigestLength
            : name == RestoreBucket.Note;
    }

    /// <summary>Gives restored libraries their true digest. With another, nodes would go on running cached libraries.</summary>
    public static RestoreBatch WithDigest(BucketName bucket, RestoreBatch batch)
    {
        if (batch.Keys.FirstOrDefault(key => new BucketKey(bucket, key.Key) == FunctionBucket.Libraries) is not { } libraries)
            return batch;
        var digest = Encoding.ASCII.GetBytes(ScriptSource.DigestOf(libraries.Values[0].Bytes.Span));
        return batch with { Keys = [libraries, new RestoredKey(FunctionBucket.Digest.Key, [new RestoredValue(digest)])] };
    }
}
