using KvStore.Core;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>
/// Counts and limits the requests that a node has open. Admission normally keeps them far below this limit, but does not count
/// stalled requests or those of other nodes. Reads and writes have one capacity, and commands another, so that a partition whose
/// commands are stuck does not stop the rest. Thread-safe.
/// <para>Each coordinator checks before it takes a slot, so each further one can exceed the limit by one. The count survives
/// their restarts: old children release their slots when they stop.</para>
/// </summary>
internal sealed class RequestCapacity(int count)
{
    private int _taken;

    public int Limit => count;

    public bool IsFull => Volatile.Read(ref _taken) >= count;

    public void Take() => Interlocked.Increment(ref _taken);

    /// <summary>Takes a slot for a request at its leader. Returns false if the request must be refused.</summary>
    public bool TryTake(ClientProtocol.ILeaderRequest request)
    {
        if (IsFull && !IsAwaitedByOthers(request)) return false;
        Take();
        return true;
    }

    public void Release(int slots = 1)
    {
        var taken = Interlocked.Add(ref _taken, -slots);
        Invariant.Check(taken >= 0, "a slot is released once");
    }

    /// <summary>Whether the requests that fill a queue may be waiting for this one, which releases reserved keys.</summary>
    public static bool IsAwaitedByOthers(ClientProtocol.ILeaderRequest request) =>
        request is ClientProtocol.RunCommand command && InvocationFormat.AdvancesTransaction(command.Invocation);
}
