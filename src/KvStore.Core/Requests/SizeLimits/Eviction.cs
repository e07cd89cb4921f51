using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.SizeLimits;

/// <summary>
/// Deletes keys of one partition at its leader, as any command would. The reply has one byte for each key: 1 if it was deleted.
/// Only nodes may send it. Immutable.
/// <para>Invariant: a key that has changed since its scan, or that a transaction has reserved, is kept.</para>
/// </summary>
/// <param name="action">The bucket's setting under which the keys were chosen.</param>
/// <param name="victims">The distinct keys.</param>
internal sealed class Eviction(WhenFull action, IReadOnlyList<Victim> victims) : IKeyFunction
{
    private const int MaxKeys = 64, MaxBytes = 1 << 20;

    public IReadOnlyList<Victim> Victims => victims;

    public bool MayStoreValue => false;

    public bool MayRunBeforeRead => true;

    /// <summary>Waiting for one reserved key would delay the commands on all the others.</summary>
    public ReservationRole Role => ReservationRole.Tries;

    /// <summary>Divides keys into requests. The leader reads the values, so their size is limited too.</summary>
    public static IEnumerable<Eviction> Of(IEnumerable<Victim> keys, BucketDefinition bucket, Ring ring)
    {
        foreach (var partition in keys.GroupBy(victim => ring.PartitionOf(bucket.TokenOf(victim.Key))))
        {
            var batch = new List<Victim>();
            var bytes = 0L;
            foreach (var victim in partition)
            {
                batch.Add(victim);
                bytes += victim.Bytes;
                if (batch.Count < MaxKeys && bytes < MaxBytes) continue;
                yield return new Eviction(bucket.WhenFull, batch);
                batch = [];
                bytes = 0;
            }
            if (batch.Count > 0) yield return new Eviction(bucket.WhenFull, batch);
        }
    }

    /// <summary>Returns null if the bytes are damaged.</summary>
    public static Eviction? Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        fields.Require(fields.Number() == InvocationFormat.Evict);
        var setting = (WhenFull)fields.Count(byte.MaxValue);
        var keys = new Victim[fields.Count(MaxKeys)];
        for (var i = 0; i < keys.Length; i++) keys[i] = new Victim(fields.Key(), fields.Number(), Bytes: 0, fields.Flag());
        return fields.IsDone && keys.Length > 0 ? new Eviction(setting, keys) : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Number(InvocationFormat.Evict);
        fields.Number((byte)action);
        fields.Count(victims.Count);
        foreach (var victim in victims)
        {
            fields.Bytes(victim.Key.Span);
            fields.Number(victim.Stamp);
            fields.Flag(victim.IsExpired);
        }
        return fields.Written;
    }

    /// <summary>
    /// Whether a leader may run it. One without a term could delete a hash while the elected leader adds a field, which would
    /// leave only that field.
    /// </summary>
    public bool MayRun(BucketDefinition bucket, Ring ring, PartitionId partition, bool hasTerm) =>
        bucket.Evicts && bucket.WhenFull == action
        && (hasTerm || !Mandate.IsRequired(ring, ring.PreferenceList(partition, bucket.Quorum.N), bucket.Quorum))
        && victims.All(victim => ring.PartitionOf(bucket.TokenOf(victim.Key)) == partition);

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changes, ReplicaTime time)
    {
        var reply = new byte[victims.Count];
        for (var i = 0; i < reply.Length; i++)
        {
            if (found[i].ChangeToken != victims[i].Stamp || found[i].Exists == victims[i].IsExpired) continue;
            changes[i] = new KeyContent(Exists: false, default, ExpiresAt: 0);
            reply[i] = 1;
        }
        return reply;
    }
}
