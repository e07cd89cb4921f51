using System.Collections.Concurrent;
using KvStore.Core.Identity;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Lets the scripts of several nodes take turns on one structure, such as a job queue. Its <em>gate</em> is the key that is the
/// common prefix of its keys. After a conflict, scripts first reserve the gate, which is far cheaper than reserving all keys.
/// Isolation does not depend on gates. Thread-safe.
/// </summary>
internal sealed class CopyGates(TimeProvider time)
{
    /// <summary>Fewer keys are cheap to reserve, and their prefix is often that of unrelated keys too.</summary>
    private const int MinKeys = 5;

    private const int MaxGates = 1024;

    private static readonly TimeSpan UsedFor = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<BucketKey, long> _conflicts = new();

    /// <summary>Returns the common prefix of the keys up to its last colon; null if there is none, or they are few.</summary>
    public static BucketKey? Of(BucketName bucket, IEnumerable<ReadOnlyMemory<byte>> keys)
    {
        var prefix = default(ReadOnlyMemory<byte>);
        var count = 0;
        foreach (var key in keys) prefix = count++ == 0 ? key : prefix[..prefix.Span.CommonPrefixLength(key.Span)];
        prefix = prefix[..(prefix.Span.LastIndexOf((byte)':') + 1)];
        return count < MinKeys || prefix.IsEmpty ? null : new BucketKey(bucket, Key.Create(prefix));
    }

    public bool IsInUse(BucketKey gate) => _conflicts.TryGetValue(gate, out var at) && time.GetElapsedTime(at) < UsedFor;

    /// <summary>Returns whether the gate was not yet in use, so that it may prevent the next conflict.</summary>
    public bool OnConflict(BucketKey gate)
    {
        if (IsInUse(gate)) return false;
        if (_conflicts.Count >= MaxGates) _conflicts.Clear();
        // The key may be part of a large request.
        _conflicts[gate with { Key = Key.Create(new ReadOnlyMemory<byte>(gate.Key.Span.ToArray())) }] = time.GetTimestamp();
        return true;
    }
}
