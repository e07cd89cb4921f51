using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Core.Routing;

namespace KvStore.Core.Tests.Simulation;

/// <summary>A client's write at its origin.</summary>
internal sealed class SimCall(SimNode origin, BucketKey key, WriteRequest write, Quorum quorum)
    : RoutedCall(origin.World.Now, origin.World.Now + TimeSpan.FromSeconds(5))
{
    public NodeId Origin => origin.Id;

    public BucketKey Key => key;

    public WriteRequest Write => write;

    public Quorum Quorum => quorum;

    public required Action<RequestResult> Reply { get; init; }

    public required Action RunWithoutTerm { get; init; }
}
