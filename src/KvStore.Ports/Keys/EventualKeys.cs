using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Node.Sending;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Keys;
using KvStore.Redis.Commands.Strings;
using KvStore.Wire;

namespace KvStore.Ports.Keys;

/// <summary>
/// Keys in buckets that are not strong. If a key has siblings (concurrent versions), a read returns the latest one and increments
/// a conflict metric.
/// </summary>
internal sealed class EventualKeys(KeyValueGateway gateway, ConflictPolicy policy, ListenerMetrics metrics) : IKeySpace
{
    /// <summary>Every write is then a command, because only a command knows whether it has created its key.</summary>
    private bool AnnouncesNewKeys =>
        gateway.Announcements.Events.Includes(EventClasses.NewKeys | EventClasses.Overwritten | EventClasses.TypeChanged);

    /// <summary>The same keys for CLIENT NO-TOUCH: among the commands that only read, just TOUCH counts as a use.</summary>
    public EventualKeys WithoutUses => field ??= new EventualKeys(gateway, policy, metrics) { ReadsAreUses = false };

    private bool ReadsAreUses { get; init; } = true;

    public Task<Outcome<KeyValue>> Read(BucketKey key, CancellationToken cancelled) => Read(Inspection(key), cancelled);

    public Task<Outcome<KeyValue>> ReadMonotonic(BucketKey key, CancellationToken cancelled) =>
        Read(Inspection(key) with { Monotonic = true }, cancelled);

    /// <summary>
    /// Runs a command. Read-modify-write commands and commands on collections run on the key's leader. The others are evaluated
    /// on this node: a read uses the result of a quorum read, and an unconditional write, such as a plain SET, becomes a quorum
    /// write.
    /// </summary>
    public void Start(BucketKey key, KeyCommand command, Invocation invocation, IKeyCaller caller, CancellationToken cancelled)
    {
        var access = command.Access;
        var isInspection = access == AccessMode.Reads && !IsUse(invocation.Name);
        if (isInspection && command.ReadsMembers)
            gateway.Inspect(key, invocation, new LeaderRequest(caller, onlyReads: true), cancelled);
        else if (access == AccessMode.Updates || command.ReadsMembers || (access == AccessMode.Writes && AnnouncesNewKeys))
            gateway.Send(key, invocation, new LeaderRequest(caller, command.IsRead), cancelled);
        else if (access == AccessMode.Reads)
        {
            var get = gateway.Get(key, quorum: null, isInspection, command.IgnoresValue);
            gateway.Send(get, new ReadRequest(caller, this, command), cancelled);
        }
        else Write(key, command, caller, cancelled);
    }

    /// <summary>Starts a SET without options, which needs no parsing. Returns false if it needs <see cref="Start"/>.</summary>
    public bool TryStartSet(BucketKey key, ReadOnlyMemory<byte> value, IKeyCaller caller, CancellationToken cancelled)
    {
        if (value.Length > gateway.MaxValueBytes || AnnouncesNewKeys) return false;
        gateway.Send(gateway.Put(key, value), new WriteRequest(caller, Reply.Ok), cancelled);
        return true;
    }

    /// <summary>Whether a command that only reads counts as a use of its key.</summary>
    public bool IsUse(string read) => ReadsAreUses ? !KeyUseRule.IsInspection(read) : read == "TOUCH";

    /// <summary>Runs a command that only reads on the result of a quorum read.</summary>
    public Reply Evaluate(KeyCommand read, SiblingSet state, CommandContext at) => read.Run(Show(state, at.Now), at).Answer;

    /// <summary>Like <see cref="Evaluate(KeyCommand, SiblingSet, CommandContext)"/>, for a reply that no client gets.</summary>
    public Reply Preview(KeyCommand read, SiblingSet state, CommandContext at) =>
        read.Run(KeyValue.Of(state, policy, at.Now, out _), at).Answer;

    private ClientProtocol.Get Inspection(BucketKey key) => gateway.Get(key, isInspection: true);

    private void Write(BucketKey key, KeyCommand command, IKeyCaller caller, CancellationToken cancelled)
    {
        var decision = command.Run(KeyValue.Nothing, gateway.CurrentContext());
        if (decision.Change?.After(KeyValue.Nothing) is not { } after)
        {
            caller.OnOutcome(decision.Answer, gateway.Time.GetTimestamp());
            return;
        }
        var put = gateway.Put(key, after.BytesOrNull, after.ExpiresAt, isRelative: command is Set { Expiry.IsRelative: true });
        gateway.Send(put, new WriteRequest(caller, decision.Answer), cancelled);
    }

    private Reply Evaluate(KeyCommand read, ClientProtocol.GetDone done, ref ReplyTime time)
    {
        // GET needs no context, which costs more than the command.
        if (ReferenceEquals(read, StringCommands.Get))
        {
            var now = time.UnixMilliseconds ??= gateway.Now;
            var held = Show(done.State, now);
            return !held.Exists || held.IsPast(now) ? Reply.None
                : held.Type == ObjectType.Bytes ? new Reply.Bytes(held.Bytes)
                : CommandErrors.WrongType;
        }
        var at = gateway.CurrentContext();
        var current = Show(done.State, at.Now);
        return read.Run(current.Exists ? current with { OmittedBytes = done.OmittedBytes } : current, at).Answer;
    }

    private async Task<Outcome<KeyValue>> Read(ClientProtocol.Get get, CancellationToken cancelled)
    {
        var answer = await gateway.Ask(get, cancelled);
        return answer is ClientProtocol.GetDone { Result: GetResult.Done } done
            ? Show(done.State, gateway.CurrentContext().Now) with { Stamp = ObjectView.StampOf(done.State) }
            : Problems.OfRead(answer);
    }

    private KeyValue Show(SiblingSet state, long now)
    {
        var held = KeyValue.Of(state, policy, now, out var hidden);
        if (hidden > 0) metrics.SiblingsHidden.Add(1);
        return held;
    }

    private sealed class ReadRequest(IKeyCaller caller, EventualKeys keys, KeyCommand command) : KeyRequest(caller)
    {
        protected override Outcome<Reply> OutcomeOf(IWireMessage? reply, ref ReplyTime time) =>
            reply is ClientProtocol.GetDone { Result: GetResult.Done } done
                ? keys.Evaluate(command, done, ref time)
                : Problems.OfRead(reply);
    }

    private sealed class WriteRequest(IKeyCaller caller, Reply whenDone) : KeyRequest(caller)
    {
        protected override Outcome<Reply> OutcomeOf(IWireMessage? reply, ref ReplyTime time) =>
            Problems.OfWrite(reply, isRepeatable: true) is { } problem ? problem : whenDone;
    }
}
