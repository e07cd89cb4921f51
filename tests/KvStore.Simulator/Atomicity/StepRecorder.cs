using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Node.Transactions;
using KvStore.Wire;

namespace KvStore.Simulator.Atomicity;

/// <summary>Notes the transaction steps that one process sends, and their results, in the timeline.</summary>
internal sealed class StepRecorder(string node, Timeline timeline, Func<BucketKey, BucketClient?> clientOf)
{
    private readonly Dictionary<RequestId, (string Text, BucketClient? Client)> _steps = [];

    public void OnMessage(object message)
    {
        switch (message)
        {
            case MessageBatch batch:
                foreach (var entry in batch.Entries) OnMessage(entry.Message);
                break;
            case InternalCommand { Command: { Kind: InvocationKind.TransactionStep } sent }
                when !_steps.ContainsKey(sent.Request):
                var text = $"  {node} {sent.Key} {TransactionStep.Decode(sent.Invocation)}";
                var client = clientOf(sent.Key);
                _steps[sent.Request] = (text, client);
                timeline.Note(text, client);
                break;
            case StepSender.Ended { Reply: ClientProtocol.CommandDone done }
                when _steps.TryGetValue(done.Request, out var step):
                var result = StepResult.Of(done.Result, done.Failure, done.Answer);
                timeline.Note($"{step.Text} => {result.Outcome} {result.Failure} {result.Stamp:#}", step.Client);
                break;
        }
    }
}
