using KvStore.Client.Requests;
using KvStore.Core.Coordination;
using KvStore.Core.Leaders;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Node.Coordination;

namespace KvStore.Node.Leaders;

/// <summary>A plain write that waits in the queue of its key. Owned by the key's <see cref="PartitionLeader"/>.</summary>
internal sealed class QueuedWrite(PreferenceList list, Quorum quorum, QuorumWrite.Write write, TimeSpan deadline)
    : BatchCall(write.Put.Request, PlainWrite.Instance, deadline)
{
    public QuorumWrite.Write Write => write;

    public void Start(ILeaderOutput output, TimeSpan now)
    {
        var budget = Times.Longest(Deadline - now, TimeSpan.Zero);
        var put = RelativeExpiry.Postponed(write.Put, waited: write.Put.Budget - budget) with { Budget = budget };
        var rest = new QuorumWrite.Write(write.Envelope with { Request = put }, write.Context, write.Bucket)
        {
            NeedsMajority = write.NeedsMajority,
        };
        output.AddWrite(list, quorum, rest);
    }
}
