using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;

namespace KvStore.Core.Calls;

/// <summary>
/// Keys of one bucket that are being restored from a backup, and the function that their leader runs to write them in one batch.
/// <see cref="Strong.StrongRestore"/> writes strong keys.
/// <para>Invariants: (1) it is idempotent; (2) it deletes nothing; (3) no version decreases.</para>
/// </summary>
/// <param name="Keys">The keys, without duplicates.</param>
/// <param name="Replaces">Whether the backup's value replaces an existing value.</param>
internal sealed record RestoreBatch(ImmutableArray<RestoredKey> Keys, bool Replaces) : IKeyFunction
{
    /// <summary>
    /// The maximum number of values in a batch. The reply for this many keys still fits into the leader's reply cache.
    /// </summary>
    public const int MaxValues = 1024;

    /// <summary>The maximum encoded size, in bytes.</summary>
    public const int MaxBytes = MaxPerKey + 64 * 1024;

    /// <summary>
    /// The maximum size of one key: four times the size that clients can write, because each side of a network partition may
    /// write that much.
    /// </summary>
    public const int MaxPerKey = 24 * 1024 * 1024;

    /// <summary>
    /// The largest value that any cluster can hold. A batch moves data that was accepted before, possibly under another setting,
    /// so <c>kv-store.limits.value-bytes</c> does not apply to it.
    /// </summary>
    public const int MaxValueBytes = 8 * 1024 * 1024;

    /// <summary>
    /// Distinguishes runs of a restore command. A later run may have to replace a partial object that an earlier run left.
    /// </summary>
    public uint RunId { get; init; }

    /// <summary>
    /// Whether the keys are not written, and only name partitions of a strong bucket. Clients' writes there continue above the
    /// keys' version, so that no fencing token that was issued after the backup is issued again.
    /// </summary>
    public bool RaisesFloor { get; init; }

    public bool MayRunBeforeRead => true;

    /// <summary>Only a majority can tell that a key has no value to keep, or has lost its earlier parts.</summary>
    public bool NeedsMajority => !Replaces || Keys.Any(static key => !key.IsWhole);

    public bool HasObjects => Keys.Any(static key => key.Part is not null);

    public static bool HasRoomFor(RestoredKey key) => key.Values.Length <= MaxValues && key.Bytes <= MaxPerKey;

    /// <summary>Returns a sentence that describes why the bucket cannot accept this batch, or null if it can.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="maxValueBytes">The limit for a string or a member.</param>
    public string? ProblemIn(BucketDefinition bucket, int maxValueBytes)
    {
        if (RaisesFloor && !bucket.IsStrong) return $"The keys of bucket '{bucket.Name}' have no versions.";
        foreach (var key in Keys)
        {
            if ((key.Version > 0) != bucket.IsStrong || (key.Values.Length > 1 && bucket.Policy != BucketPolicy.Siblings))
                return $"The keys are from a bucket with another policy than '{bucket.Name}' has.";
            if (StagingKeys.Contains(key.Key.Span)) return $"A key cannot be written: {StagingKeys.Refusal}.";
            if (key.LargestValue > maxValueBytes)
                return $"A value has more than {maxValueBytes} bytes, the most that can be stored.";
        }
        return null;
    }

    public ReadOnlyMemory<byte> Run(ReadOnlySpan<KeyContent> found, Span<KeyContent?> changed, ReplicaTime time)
    {
        var outcomes = new byte[Keys.Length];
        for (var i = 0; i < Keys.Length; i++)
        {
            var key = Keys[i];
            if (Latest(key, time.ExpiryTime) is not { } latest) continue;
            if (key.Part is not null)
            {
                outcomes[i] = (byte)WritePart(key, found[i], ref changed[i]);
                continue;
            }
            // The values of an earlier attempt are rewritten, because they may have reached fewer than W primaries.
            var outcome = OutcomeOf(hasOwn: found[i].Exists && !(found[i].Stored is { } stored && key.IsAllOf(stored)));
            if (outcome != RestoreOutcome.Kept)
                changed[i] = new KeyContent(true, latest.Bytes, latest.ExpiresAt) { Restored = key };
            outcomes[i] = (byte)outcome;
        }
        return outcomes;
    }

    /// <summary>
    /// Writes one part of an object. The head is written even if no member is new, because an earlier attempt may have reached
    /// fewer than W primaries.
    /// </summary>
    internal RestoreOutcome WritePart(RestoredKey key, in KeyContent found, ref KeyContent? changed)
    {
        var part = key.Part!;
        var expiresAt = key.Values[0].ExpiresAt;
        var members = part.Members;
        var isBegun = part.IsSourceOf(found.RestoreMark);
        // Complete a partial object from another backup. Keeping it would look like success; replacing it could lose client
        // writes.
        var joins = Replaces ? part.IsOfRun(found.RestoreMark, RunId) : isBegun || RestoredPart.IsUnfinished(found.RestoreMark);
        var continues = found.Members?.Type == members.Type && (part.IsFirst ? joins : isBegun);

        // A client has deleted or replaced the earlier parts. The remaining ones would pass for the whole object.
        if (!part.IsFirst && !continues) return RestoreOutcome.Kept;
        var outcome = continues ? RestoreOutcome.Restored : OutcomeOf(hasOwn: found.Exists && !isBegun);
        if (outcome == RestoreOutcome.Kept) return outcome;
        if (continues)
        {
            members = found.Members!;
            expiresAt = found.ExpiresAt;
            foreach (var member in part.Members.From(0))
            {
                if (Replaces || members.Find(member.Name.Span) is null) members = members.With(member);
            }
        }
        changed = new KeyContent(true, default, expiresAt)
        {
            Members = members,
            Restored = key,
            RestoreMark = part.MarkAfter(found.RestoreMark, RunId, continues),
        };
        return outcome;
    }

    internal RestoreOutcome OutcomeOf(bool hasOwn) =>
        !hasOwn ? RestoreOutcome.Restored : Replaces ? RestoreOutcome.Replaced : RestoreOutcome.Kept;

    internal static RestoredValue? Latest(RestoredKey key, long wall)
    {
        for (var i = key.Values.Length - 1; i >= 0; i--)
        {
            if (!key.Values[i].IsPast(wall)) return key.Values[i];
        }
        return null;
    }
}
