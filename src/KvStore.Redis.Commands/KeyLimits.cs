using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Redis.Commands;

/// <summary>The limits of a command that may use more keys than it can declare: a script or SORT.</summary>
internal static class KeyLimits
{
    /// <summary>The maximum total length of the names of its keys.</summary>
    public const int MaxNameBytes = BatchLimits.MaxKeys * Key.MaxLength;

    /// <summary>About the memory that a key needs while its command runs, even if it is absent.</summary>
    public const int MemoryOfKey = 1700;

    /// <summary>The most that a changed key adds to a message or to a log's batch, beside its name and its value.</summary>
    public const int BytesOfChange = 256;

    public static readonly Reply.Error TooManyUsed = new(
        "ERR",
        $"the command uses too many undeclared keys (the limit is {BatchLimits.MaxUsedKeys} keys with {MaxNameBytes} bytes of "
        + $"names, found in {UndeclaredKeys.MaxEvaluations} evaluations); nothing was changed. Use fewer keys at a time.");

    public static readonly Reply.Error TooManyChanged = new(
        "ERR",
        $"the command changes too many keys (the limit is {BatchLimits.MaxChangedKeys} keys, and {BatchLimits.MaxWrittenBytes} "
        + $"bytes with {BytesOfChange} extra bytes per key); nothing was changed. Change fewer keys at a time.");

    public static readonly Reply.Error TooMuchRead = new(
        "ERR",
        $"an atomic operation can read at most {BatchLimits.MaxRead} bytes of values; nothing was changed. "
        + "Use fewer keys at a time.");

    /// <summary>Whether the changes are too many for one batch. The batch itself limits the bytes of fewer ones.</summary>
    public static bool AreTooMany(IEnumerable<(ReadOnlyMemory<byte> Key, KeyValue Value)> changes)
    {
        var count = 0;
        var bytes = 0L;
        foreach (var (key, value) in changes)
        {
            count++;
            // The index of expiries repeats the name.
            bytes += BytesOfChange + (2L * key.Length) + (value.Members?.TouchedBytes ?? value.Bytes.Length);
        }
        if (count <= BatchLimits.MaxKeys) return false;
        return count > BatchLimits.MaxChangedKeys || bytes > BatchLimits.MaxWrittenBytes;
    }
}
