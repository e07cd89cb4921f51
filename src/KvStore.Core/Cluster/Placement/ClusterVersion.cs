namespace KvStore.Core.Placement;

/// <summary>
/// The versions of the feature set that all nodes of a cluster support. Each release declares the highest version that it
/// supports. The ring records the version in force (<see cref="Ring.Level"/>), which rises when every member supports a higher
/// one. A version's features are not stored, sent or offered before then, and a node that does not support the ring's version is
/// refused.
/// </summary>
internal static class ClusterVersion
{
    /// <summary>The version of the first release. It is also assumed for a ring, node or client that reports none.</summary>
    public const int First = 1;

    /// <summary>Release 0.5.0.</summary>
    public const int V6 = 6;

    /// <summary>
    /// Release 0.6.0. Every message and stored format that release 0.5.0 cannot read requires this cluster version.
    /// </summary>
    public const int V7 = 7;

    /// <summary>The lowest version that this release serves. Older data is converted before a node opens it.</summary>
    public const int Lowest = V6;

    /// <summary>The version of the previous release, from which a rolling upgrade starts.</summary>
    public const int Previous = V6;

    /// <summary>
    /// The highest version that this release supports. It rises with the first format or message that the previous release cannot
    /// handle. Code that uses such a feature must check <see cref="Ring.Level"/> first.
    /// </summary>
    public const int Highest = V7;

    /// <summary>The upper limit for all future versions.</summary>
    public const int Most = ushort.MaxValue;

    /// <summary>Whether this release can work with a peer or a cluster that is at this version, or limited to it.</summary>
    public static bool IsServed(int version) => version >= Lowest;

    /// <summary>Whether this release can work with a ring. An earlier release may have left it half converted.</summary>
    public static bool IsServed(Ring ring) => IsServed(ring.Level) && ring.StrongEpochs.Migration.IsNone;

    /// <summary>Returns a clause that says why a ring is not served.</summary>
    public static string WhyNotServed(Ring ring) => IsServed(ring.Level)
        ? "its strong keys are still being migrated"
        : $"its cluster version is {ring.Level}, and this release needs version {Lowest} or higher";
}
