using System.Collections.Frozen;
using System.Text;
using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// Holds the costly commands of a leader that has too many, and releases them as fast as the <see cref="CommandMeter"/> allows.
/// They hold no key, partition or thread meanwhile. Owned by a coordinator, and used only on its thread.
/// <para>Invariants: (1) nothing waits until a command has yielded; (2) a repeat waits only after it has yielded, because it may
/// find the reply of an earlier attempt.</para>
/// </summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="coordinator">Receives the alarms and the commands that have yielded.</param>
/// <param name="start">Handles a released command as if it had just arrived.</param>
internal sealed class CommandPacer(
    RequestContext context, IActorRef coordinator, Action<ClientProtocol.RunCommand, Arrival> start)
{
    public const int MaxWaiting = 4096, MaxBytes = 8 << 20;

    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Cheap = CommandTable.All
        .Where(static command => command.Has(CommandFlags.Fast)).Select(static command => command.Name)
        .Concat(["SET", "SETEX", "PSETEX", "DEL"]).ToFrozenSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    private readonly PriorityQueue<PacedCommand.Waiting, TimeSpan> _waiting = new();
    private PacedCommand.Waiting? _released;
    private Alarm? _alarm;
    private long _bytes;
    private bool _isRepeated;

    /// <summary>Returns the reply address with which a command starts now, or null if it waits or has been refused.</summary>
    public IActorRef? Admit(ClientProtocol.RunCommand request, in Arrival arrival, TimeSpan now)
    {
        var isRepeat = request.IsRepeat || arrival.EarlierAttempts is not null;
        if (isRepeat && _released is null && _waiting.Count > 0) StartAheadOfRepeat(request.Request, now);
        var client = isRepeat || _released is not null
            ? arrival.ReplyTo
            : LargeCommand.Admit(context.Memory, request, arrival.ReplyTo, now);
        if (client is null || _isRepeated || !MayBeCostly(request)) return client;
        var command = _released ?? new PacedCommand.Waiting(request, arrival with { ReplyTo = client }, now);
        if (isRepeat || _released is not null || _waiting.Count == 0)
            return new PacedCommand(context, coordinator, command, now);
        Add(command);
        return null;
    }

    public void Add(PacedCommand.Waiting command)
    {
        if (_waiting.Count >= MaxWaiting || _bytes >= MaxBytes)
        {
            Refuse(command);
            return;
        }
        _waiting.Enqueue(command, command.Until);
        _bytes += command.Request.Invocation.Length;
        if (_alarm is null) context.Alarms.Set(ref _alarm, CommandMeter.Tick, coordinator);
    }

    public void OnAlarm(Alarm alarm, TimeSpan now)
    {
        if (alarm != _alarm) return;
        _alarm = null;
        Release(context.CommandMeter.Room(), now);
        if (_waiting.Count > 0) context.Alarms.Set(ref _alarm, CommandMeter.Tick, coordinator);
    }

    /// <summary>Starts up to a number of commands, and refuses those that have waited too long.</summary>
    public void Release(int room, TimeSpan now)
    {
        while (_waiting.TryPeek(out var next, out var until) && (until <= now || room-- > 0))
        {
            _bytes -= _waiting.Dequeue().Request.Invocation.Length;
            if (until <= now) Refuse(next);
            else Start(next, now, isRepeated: false);
        }
    }

    public void Stop()
    {
        context.Alarms.Cancel(_alarm);
        Release(0, TimeSpan.MaxValue);
    }

    private static bool MayBeCostly(ClientProtocol.RunCommand request)
    {
        if (request.Kind != InvocationKind.Command) return false;
        Span<char> name = stackalloc char[CommandLimits.MaxName];
        return !Cheap.Contains(name[..Encoding.ASCII.GetChars(InvocationCodec.NameOf(request.Invocation), name)]);
    }

    /// <summary>A repeat that overtook its first attempt would not find that attempt's reply.</summary>
    private void StartAheadOfRepeat(RequestId id, TimeSpan now)
    {
        if (_waiting.UnorderedItems.FirstOrDefault(item => item.Element.Request.Request == id).Element is not { } first) return;
        _waiting.Remove(first, out _, out _, ReferenceEqualityComparer.Instance);
        _bytes -= first.Request.Invocation.Length;
        Start(first, now, isRepeated: true);
    }

    private void Start(PacedCommand.Waiting command, TimeSpan now, bool isRepeated)
    {
        var (request, arrival, since) = command;
        (_released, _isRepeated) = (command, isRepeated);
        start(request with { Budget = request.Budget - (now - since), StartBy = command.StartBy }, arrival);
        (_released, _isRepeated) = (null, false);
    }

    private void Refuse(PacedCommand.Waiting command)
    {
        AdmissionGate.CountRefusal();
        command.Arrival.ReplyTo.Tell(new ClientProtocol.Busy(command.Request.Request), coordinator);
    }
}
