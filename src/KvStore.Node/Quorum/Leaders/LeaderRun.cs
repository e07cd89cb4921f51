using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Elections;
using KvStore.Core.Routing;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>A command that this node leads. The client receives <see cref="ClientProtocol.CommandDone"/>.</summary>
internal readonly record struct LeaderRun(
    ClientProtocol.RunCommand Request, BucketDefinition Bucket, IActorRef Client, TimeSpan Now, Mandate? Mandate,
    EarlierAttempts? EarlierAttempts)
{
    public TimeSpan Deadline => Now + Request.Budget;
}
