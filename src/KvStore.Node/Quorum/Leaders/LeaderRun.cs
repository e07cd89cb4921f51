using KvStore.Core.Buckets;
using KvStore.Core.Elections;
using KvStore.Core.Routing;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Leaders;

/// <summary>A command that this node leads. The client receives <see cref="ClientProtocol.CommandDone"/>.</summary>
internal readonly record struct LeaderRun(RequestEnvelope Envelope, BucketDefinition Bucket, TimeSpan Now)
{
    public ClientProtocol.RunCommand Request => (ClientProtocol.RunCommand)Envelope.Request;

    public Mandate? Mandate => Envelope.Mandate;

    public EarlierAttempts? EarlierAttempts => Envelope.EarlierAttempts;

    public TimeSpan Deadline => Now + Request.Budget;
}
