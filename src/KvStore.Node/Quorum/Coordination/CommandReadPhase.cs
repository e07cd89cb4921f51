using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;

namespace KvStore.Node.Coordination;

/// <summary>
/// The read phase of a batch: runs a <see cref="KeyRead"/> for each key that needs one, with limited concurrency. Owned by the
/// batch's actor, which passes it the <see cref="Tagged"/> messages until it has an outcome.
/// </summary>
internal sealed class CommandReadPhase(
    RequestContext context, PreferenceList preferenceList, Quorum quorum, CommandBatch batch, IActorRef self,
    MessageBatcher outbox, LargeReads? memory)
{
    /// <summary>The number of concurrent reads. A link can buffer this many values of the usual maximum size.</summary>
    private const int MaxConcurrent = 16;

    /// <summary>The same for a script with very many keys. Its memory limits the large values that are in flight.</summary>
    private const int MaxConcurrentOfMany = 256;

    private readonly int _concurrent =
        memory is not null && batch.Keys.Length > BatchLimits.MaxKeys ? MaxConcurrentOfMany : MaxConcurrent;

    private readonly Dictionary<long, KeyRead> _open = [];
    private int _next;
    private long _bytes;

    /// <summary>Null while reads are in flight; <see cref="CommandFailure.None"/> when all keys were read.</summary>
    public CommandFailure? Outcome { get; private set; }

    /// <summary>The preference list under the newest ring that any read has seen.</summary>
    public PreferenceList PreferenceList { get; private set; } = preferenceList;

    /// <summary>Whether any key was read without R complete primaries.</summary>
    public bool IsSloppy { get; private set; }

    public void StartMore(TimeSpan timeout)
    {
        for (; Outcome is null && _open.Count < _concurrent && _next < batch.Keys.Length; _next++)
        {
            if (!batch.Keys[_next].NeedsQuorumRead) continue;
            var read = new KeyRead(context, PreferenceList, quorum, batch, batch.Keys[_next], timeout)
            {
                ReadOutbox = outbox, Memory = memory,
            };
            _open.Add(_next, read);
            read.Start(new TaggedRef(self, _next));
            Collect(_next, read);
        }
        if (_open.Count == 0) Outcome ??= CommandFailure.None;
    }

    public void OnMessage(Tagged message)
    {
        if (!_open.TryGetValue(message.Tag, out var read)) return;
        read.OnMessage(message.Answer);
        Collect((int)message.Tag, read);
    }

    public void Stop()
    {
        foreach (var read in _open.Values) read.Stop();
    }

    private void Collect(int index, KeyRead read)
    {
        if (read.Outcome is not { } outcome) return;
        _open.Remove(index);
        IsSloppy |= read.IsSloppy;
        if (read.PreferenceList.Epoch > PreferenceList.Epoch) PreferenceList = read.PreferenceList;
        foreach (var state in batch.Keys[index].PeerStates) _bytes += state.ValueBytes();
        if (memory is { IsOverBudget: true }) Outcome = CommandFailure.OverBudget;
        else if (outcome != GetResult.Done) Outcome = CommandFailure.TooFewPrimaries;
        else if (_bytes > BatchLimits.MaxRead) Outcome = CommandFailure.OverBudget;
    }
}
