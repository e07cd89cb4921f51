using KvStore.Core.Membership;

namespace KvStore.Node.Membership;

/// <summary>Why nodes are not admitted or removed yet. Only the ring owner writes it; any thread may read it.</summary>
internal sealed class CurrentWaits
{
    private volatile IReadOnlyList<MembershipWait> _value = [];

    public IReadOnlyList<MembershipWait> Value
    {
        get => _value;
        set => _value = value;
    }
}
