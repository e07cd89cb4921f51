using KvStore.Core.Calls;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Transactions;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Transactions;

/// <summary>
/// Proposes decisions to their logs, and repeats each until its deadline. A log has one request in flight, and the proposals that
/// arrive meanwhile share the next. Owned by the <see cref="TransactionsActor"/>.
/// <para>Invariant: each proposal gets one result, which has either the chosen decision or none.</para>
/// </summary>
internal sealed class DecisionSender(RequestContext context, StepSender sender)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<PartitionId, List<Proposal>> _waiting = [];
    private readonly Dictionary<PartitionId, long> _floors = [];

    /// <summary>Returns a start time that the log accepts, even if the clocks were ahead and have been corrected.</summary>
    public long StartTimeAt(PartitionId decider) => Math.Max(context.Clock.Now, _floors.GetValueOrDefault(decider));

    public void Send(StepRequest request, Action<StepResult> done)
    {
        var decider = request.Step.Name.Decider;
        var isIdle = !_waiting.ContainsKey(decider);
        if (isIdle) _waiting[decider] = [];
        _waiting[decider].Add(new Proposal(request.Step, request.Deadline, done));
        if (isIdle) SendWaiting(decider, TimeSpan.Zero);
    }

    private void SendWaiting(PartitionId decider, TimeSpan delay)
    {
        var waiting = _waiting[decider];
        if (waiting.Count == 0)
        {
            _waiting.Remove(decider);
            return;
        }

        var batch = waiting.GetRange(0, Math.Min(waiting.Count, Decide.MaxProposals));
        waiting.RemoveRange(0, batch.Count);
        var decide = new Decide([.. batch.Select(proposal => (proposal.Step.Name, proposal.Step.Decision))]);
        sender.Send(
            PartitionKeys.Of(decider, context.Ring.PartitionCount), decide.Encode(), delay,
            batch.Min(proposal => proposal.Deadline), replyLimit: 0, reply => OnReply(decider, batch, reply));
    }

    private void OnReply(PartitionId decider, List<Proposal> batch, IWireMessage reply)
    {
        if (reply is ClientProtocol.CommandDone { Result: RequestResult.Done } done && Decide.ReadReply(done.Answer) is { } chosen
            && chosen.Length == batch.Count)
        {
            SendWaiting(decider, TimeSpan.Zero);
            for (var i = 0; i < chosen.Length; i++)
            {
                if (chosen[i].Kind == DecisionKind.Expired) _floors[decider] = chosen[i].Floor;
                batch[i].Done(StepResult.Of(chosen[i]));
            }

            return;
        }

        var next = context.Alarms.Now + RetryAfter;
        var byTime = batch.Concat(_waiting[decider]).ToLookup(proposal => proposal.Deadline > next);
        _waiting[decider] = [.. byTime[true]];
        SendWaiting(decider, RetryAfter);
        foreach (var late in byTime[false]) late.Done(new StepResult(StepOutcome.Unknown));
    }

    private sealed record Proposal(TransactionStep Step, TimeSpan Deadline, Action<StepResult> Done);
}
