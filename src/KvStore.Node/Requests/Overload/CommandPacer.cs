using System.Collections.Frozen;
using System.Text;
using Akka.Actor;
using KvStore.Commands;
using KvStore.Commands.Codecs;
using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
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
internal sealed class CommandPacer(RequestContext context, IActorRef coordinator, Action<RequestEnvelope> start)
{
    public const int MaxWaiting = 4096, MaxBytes = 8 << 20;

    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> Cheap = CommandTable.All
        .Where(static command => command.Has(CommandFlags.Fast)).Select(static command => command.Name)
        .Concat(["SET", "SETEX", "PSETEX", "DEL"]).ToFrozenSet(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    private readonly PriorityQueue<LeaderTicket, TimeSpan> _waiting = new();
    private Alarm? _alarm;
    private long _bytes;

    /// <summary>Returns the envelope with which a command starts now, or null if it waits or has been refused.</summary>
    public RequestEnvelope? Admit(in RequestEnvelope envelope, TimeSpan now)
    {
        // This pacer has just released it.
        if (envelope.Ticket is not null) return envelope;

        var command = (ClientProtocol.RunCommand)envelope.Request;
        var isRepeat = command.IsRepeat || envelope.EarlierAttempts is not null;
        if (isRepeat && _waiting.Count > 0) StartAheadOfRepeat(command.Request, now);

        ValuesInUse.Use? value = null;
        var refusal = isRepeat ? null : LargeCommand.Reserve(context.Memory, command, now, out value);
        if (refusal is not null)
        {
            envelope.Reply(refusal);
            return null;
        }

        var needsTurn = MayBeCostly(command);
        if (!needsTurn && value is null) return envelope;
        var ticket = new LeaderTicket(context, coordinator, envelope, now, value);
        var queuesBehindOthers = needsTurn && !isRepeat && _waiting.Count > 0;
        if (queuesBehindOthers)
        {
            Add(ticket);
            return null;
        }
        if (needsTurn) ticket.BeginTurn(now);
        return envelope with { Ticket = ticket };
    }

    public void Add(LeaderTicket ticket)
    {
        if (_waiting.Count >= MaxWaiting || _bytes >= MaxBytes)
        {
            Refuse(ticket);
            return;
        }
        _waiting.Enqueue(ticket, ticket.WaitsUntil);
        _bytes += ticket.Command.Invocation.Length;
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
        while (_waiting.TryPeek(out var next, out var until))
        {
            var isOverdue = until <= now;
            if (!isOverdue && room <= 0) return;
            _waiting.Dequeue();
            _bytes -= next.Command.Invocation.Length;
            if (isOverdue)
            {
                Refuse(next);
                continue;
            }
            room--;
            var envelope = next.EndWait(now);
            next.BeginTurn(now);
            start(envelope);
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
        if (_waiting.UnorderedItems.FirstOrDefault(item => item.Element.Command.Request == id).Element is not { } first) return;
        _waiting.Remove(first, out _, out _, ReferenceEqualityComparer.Instance);
        _bytes -= first.Command.Invocation.Length;

        // It runs without a turn, so that it cannot yield to the repeat.
        start(first.EndWait(now));
    }

    private static void Refuse(LeaderTicket ticket)
    {
        AdmissionGate.CountRefusal();
        ticket.OnReply(new ClientProtocol.Busy(ticket.Command.Request));
    }
}
