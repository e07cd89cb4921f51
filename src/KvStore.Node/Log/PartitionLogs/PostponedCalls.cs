using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Registers;
using KvStore.Core.Strong;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Wire;

namespace KvStore.Node.PartitionLogs;

/// <summary>
/// Holds the calls of one log that are <see cref="Postponed"/>, imports the registers that they need, and submits them again.
/// Owned by a <see cref="LogDriver"/>.
/// </summary>
/// <param name="context">The logs' context.</param>
/// <param name="partition">The partition.</param>
/// <param name="self">The log's address. Its driver passes replies and <see cref="Retry"/> to this object.</param>
/// <param name="timers">Its timers.</param>
/// <param name="submit">Gives a call to the log.</param>
internal sealed class PostponedCalls(
    LogContext context, PartitionId partition, IActorRef self, PartitionTimers timers, Action<LogCall> submit)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<long, Import> _imports = [];
    private readonly List<LogCall> _paused = [];
    private bool _isTimerSet;

    public void Add(LogCall call, Postponed reason, Ring ring)
    {
        switch (reason)
        {
            case Postponed.UntilImported keys:
                Begin(new RegisterExport(
                    keys.Bucket, AcceptorsOf(keys.Bucket.Quorum, ring), cursor: null, [.. keys.Keys.Order()]), call);
                break;
            case Postponed.UntilAllImported all:
                var running = _imports.Values.FirstOrDefault(
                    one => one.Export.Keys.Count == 0 && one.Export.Bucket == all.Bucket);
                if (running is not null) running.Calls.Add(call);
                else Begin(new RegisterExport(all.Bucket, AcceptorsOf(all.Bucket.Quorum, ring), all.Cursor, keys: []), call);
                break;
            default:
                _paused.Add(call);
                break;
        }
        SetTimer();
    }

    public void OnReply(Tagged reply)
    {
        if (_imports.GetValueOrDefault(reply.Tag) is not { IsRead: false } import
            || reply.Answer is not LogProtocol.RegistersExported exported
            || import.Export.OnPage(exported.Node, exported.Page) is not { } registers)
            return;
        import.IsRead = true;
        submit(new LogCall(registers, import.Calls.Max(call => call.Deadline)) { Tag = reply.Tag });
    }

    /// <summary>Continues the calls that waited for an import. Returns false if the call is not an import.</summary>
    public bool OnImported(LogCall call, LogResult result)
    {
        if (call.Tag is not long tag || !_imports.Remove(tag, out var import)) return false;
        if (result.Status == RequestResult.Done) import.Calls.ForEach(submit);
        else _paused.AddRange(import.Calls);
        SetTimer();
        return true;
    }

    /// <summary>Repeats unanswered requests. The log fails the calls that are overdue.</summary>
    public void OnRetry(TimeSpan now)
    {
        _isTimerSet = false;
        foreach (var (tag, import) in _imports.Where(entry => !entry.Value.IsRead).ToList())
        {
            _paused.AddRange(import.Calls.Where(call => call.Deadline <= now));
            import.Calls.RemoveAll(call => call.Deadline <= now);
            if (import.Calls.Count == 0) _imports.Remove(tag);
            else if ((import.Waited += RetryAfter) >= AskAgainAfter) Ask(tag, import);
        }
        LogCall[] paused = [.. _paused];
        _paused.Clear();
        Array.ForEach(paused, submit);
        SetTimer();
    }

    public List<LogCall> TakeAll()
    {
        List<LogCall> calls = [.. _paused, .. _imports.Values.SelectMany(import => import.Calls)];
        _paused.Clear();
        _imports.Clear();
        return calls;
    }

    private Electorate AcceptorsOf(Quorum quorum, Ring ring) => Electorate.Of(ring.PreferenceList(partition, quorum.N));

    private void Begin(RegisterExport export, LogCall call)
    {
        var (tag, import) = (context.Disk.NextLife(), new Import(export, [call]));
        _imports.Add(tag, import);
        Ask(tag, import);
    }

    private void Ask(long tag, Import import)
    {
        var export = import.Export;
        var request = new LogProtocol.ExportRegisters(
            context.Requests.Ring.Epoch, partition, export.Bucket.Name, export.After, export.Keys);
        foreach (var acceptor in export.Awaited) context.Requests.ReplicasOf(acceptor).Tell(request, new TaggedRef(self, tag));
        import.Waited = TimeSpan.Zero;
    }

    private void SetTimer()
    {
        if (_isTimerSet || _paused.Count + _imports.Count == 0) return;
        _isTimerSet = true;
        timers.Start(nameof(Retry), new Retry(), RetryAfter);
    }

    public sealed class Retry : ILocalMessage;

    private sealed record Import(RegisterExport Export, List<LogCall> Calls)
    {
        /// <summary>Whether a majority has replied, and the import is with the log.</summary>
        public bool IsRead { get; set; }

        public TimeSpan Waited { get; set; }
    }
}
