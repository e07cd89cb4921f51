using KvStore.Core;

namespace KvStore.Node.Coordination;

/// <summary>
/// Counts and limits the requests that a coordinator has in flight. Owned by the coordinator actor. It survives a restart of that
/// actor, because the new instance receives the final messages of the old instance's children.
/// </summary>
internal sealed class RequestCapacity(int count)
{
    private int _taken;

    public int Limit => count;

    public bool IsFull => _taken >= count;

    public void Take() => _taken++;

    public void Release() => Invariant.Check(--_taken >= 0);
}
