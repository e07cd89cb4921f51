using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;

namespace KvStore.Upgrade.Registers;

/// <summary>Finds the value that the next Paxos round would choose among the copies of a register. Pure.</summary>
/// <param name="acceptors">The bucket's primaries in the partition.</param>
/// <param name="copies">The copies of the partition, each with the highest ballot of the registers that it has removed.</param>
internal sealed class RegisterMerge(PreferenceList acceptors, IReadOnlyList<(PartitionCopy Copy, Ballot Floor)> copies)
{
    /// <summary>Returns the register with the highest ballot, or null if the key has been removed.</summary>
    /// <param name="held">The register in each copy, or null.</param>
    public Register? Choose(Register?[] held)
    {
        var highest = held.OfType<Register>().MaxBy(register => register.Accepted);
        return highest is null || IsRemoved(highest.Accepted, held) ? null : highest;
    }

    /// <summary>Returns the key as a restore writes it, or null if not even a version remains.</summary>
    public RestoredKey? Restore(Key key, Register?[] held, long wallMilliseconds)
    {
        if (Choose(held)?.Value is not { Version: > 0 } value) return null;
        if (!value.Exists) return new RestoredKey(key, [], value.Version);
        var shown = new RestoredValue(value.Bytes, value.ExpiresAt);
        if (shown.IsPast(wallMilliseconds)) return new RestoredKey(key, [], value.Version + 1);
        var part = value.Members is { } members ? new RestoredPart(members, Source: 0) : null;
        return new RestoredKey(key, [shown], value.Version) { Part = part };
    }

    /// <summary>
    /// Whether a majority has removed the key. One floor proves nothing: its node may have missed this key and removed others.
    /// </summary>
    private bool IsRemoved(Ballot accepted, Register?[] held)
    {
        var without = 0;
        for (var i = 0; i < held.Length; i++)
        {
            var (copy, floor) = copies[i];
            if (held[i] is null && floor >= accepted && copy.IsCompletePrimaryIn(acceptors)) without++;
        }
        return without > acceptors.Primaries.Length / 2;
    }
}
