using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Node.RingOwner;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Keys;

/// <summary>Sends the listeners' bucket changes to this node's ring owner. Thread-safe.</summary>
internal sealed class BucketChanges(IActorRef ringOwner, TimeProvider? time = null)
{
    /// <summary>Longer than the ring owner waits for a majority and then for the other nodes.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>Makes the change. Returns null once it is committed and every reachable node has applied it.</summary>
    public async Task<Problem?> Make(BucketChange change, CancellationToken cancelled)
    {
        try
        {
            var answer = await (time ?? ListenerRuntime.Machine.Time).Ask<RingCommands.Answered>(
                ringOwner, new RingCommands.ChangeBucket(change), Timeout, cancelled);
            return answer.Outcome switch
            {
                RingCommands.Outcome.Done => null,
                RingCommands.Outcome.Refused => Problem.Wrong(answer.Message),
                _ => new Problem("UNKNOWN", answer.Message),
            };
        }
        catch (AskTimeoutException)
        {
            return new Problem("UNKNOWN", "no answer in time; the change may still be committed, check before trying again");
        }
    }
}
