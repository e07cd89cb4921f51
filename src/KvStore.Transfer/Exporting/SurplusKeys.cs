using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Transfer.Comparing;
using KvStore.Transfer.Following;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>Remembers the keys of a bucket's snapshot, to find those that only Redis has. Not thread-safe.</summary>
internal sealed class SurplusKeys(BucketName bucket, FollowRules rules)
{
    private readonly HashSet<ulong> _named = [];

    public void Keep(Key key) => _named.Add(StableHash.Of(key.Span));

    /// <summary>Returns the keys to delete.</summary>
    /// <exception cref="TransferAbortedException">Redis may have the only copy of most keys.</exception>
    public List<SourceKey> In(RedisSource server)
    {
        var layout = server.ReadLayout();
        var keys = new RedisKeys(server, layout);
        var kept = 0L;
        HashSet<SourceKey> surplus = [];
        foreach (var key in keys.List(rules.Mapping.Takes).SelectMany(static page => page))
        {
            if (rules.Mapping.BucketOf(key) != bucket || SourceValue.RefusalOfName(key.Name) is not null) continue;
            if (_named.Contains(StableHash.Of(key.Name.Span))) kept++;
            else surplus.Add(key);
        }

        // A scan misses the keys that move from a later shard to an earlier one.
        if (server.IsMigrating(layout) || !server.ReadLayout().HasSameOwners(layout))
            throw new RedisException("Slots of the Redis cluster are moving.", isTemporary: true);
        if (SourceLoss.IsLikely(kept + surplus.Count, kept) && !rules.AcceptsLoss)
            throw new TransferAbortedException(
                $"Bucket '{bucket}' lacks {surplus.Count:N0} of the {kept + surplus.Count:N0} keys that Redis has for it. "
                + "Add --accept-risk to delete them in Redis too.");

        // An import has left out the keys that no cluster can store, so Redis has their only copy.
        return [.. keys.Read(surplus).Where(static read => read.Value.Refusal is null).Select(static read => read.Key)];
    }
}
