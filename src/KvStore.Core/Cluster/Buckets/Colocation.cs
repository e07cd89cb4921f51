using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Buckets;

internal static class Colocation
{
    /// <summary>Whether two keys are in the same partition for any partition count.</summary>
    public static bool Colocates(this KeyPlacement placement, Key a, Key b) => placement switch
    {
        KeyPlacement.Together => true,
        KeyPlacement.Tag => HashSlot.Of(a.Span) == HashSlot.Of(b.Span),
        _ => a == b,
    };
}
