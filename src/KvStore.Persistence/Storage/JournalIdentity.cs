using System.Globalization;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Persistence.Storage;

/// <summary>Distinguishes a journal from earlier ones in its bucket. The names of the properties are stored, as JSON.</summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Epoch">The epoch in which the bucket was created or last emptied.</param>
internal sealed record JournalIdentity(string Cluster, string Epoch)
{
    /// <summary>Whether its cluster and another have one origin, through physical restores.</summary>
    public bool IsRelatedTo(ClusterId other)
    {
        if (!UInt128.TryParse(Cluster, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)) return false;
        var own = new ClusterId((ulong)(id >> 64), (ulong)(id & ulong.MaxValue));
        return RestoredRing.LineageOf(own) == RestoredRing.LineageOf(other);
    }
}
