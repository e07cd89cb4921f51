using KvStore.Core.Causality;

namespace KvStore.Core.Replication;

/// <summary>
/// Leaves the value out of a change that has kept it, such as a new expiry of a string. A dot identifies one value, so a replica
/// that has the same dot can put it back. Pure.
/// </summary>
internal static class KeptValue
{
    /// <summary>One in this many changes is stored whole, because a read steps over the patches since then.</summary>
    private const int PatchesPerPut = 1024;

    /// <summary>
    /// Returns the header with which a stored record becomes the changed state, or null if that must be written whole.
    /// </summary>
    public static byte[]? HeaderToPatch(SiblingSet changed, SiblingSet stored, int minValueBytes)
    {
        if (changed is not { IsPlain: true, Siblings: [var only] } || only.Value.Length < minValueBytes) return null;
        var keepsValue = stored is { IsPlain: true, Siblings: [var same] } && same.Dot == only.Dot;
        return keepsValue && changed.Hash % PatchesPerPut != 0 ? StateHeader.Of(changed) : null;
    }

    /// <summary>Returns the state without its value, or null unless it has one string, which the leader had read.</summary>
    public static SiblingSet? Omit(SiblingSet changed, VersionVector readClock)
    {
        if (!changed.IsPlain || changed.Siblings is not [{ Value.IsEmpty: false } only]) return null;
        return readClock.Covers(only.Dot) ? new SiblingSet(changed.Context, only.WithValue(default)) : null;
    }

    /// <summary>Returns the whole state, or null if the replica does not have the value.</summary>
    public static SiblingSet? Restore(SiblingSet sent, SiblingSet held)
    {
        if (sent.Siblings is not [var only] || held.Find(only.Dot) is not { Value.IsEmpty: false } same) return null;
        return new SiblingSet(sent.Context, only.WithValue(same.Value));
    }
}
