using System.Collections.Frozen;
using System.Text;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Core.Transactions;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Node.Overload;

/// <summary>
/// The place where commands wait at their leader. It issues the <see cref="LeaderTicket"/> of a large or costly command. While
/// there are too many costly ones, it releases them as fast as the <see cref="CommandMeter"/> allows. They hold no key, partition
/// or thread meanwhile. Owned by a coordinator, and used only on its thread.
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

    private readonly PriorityQueue<CommandTurn, TimeSpan> _waiting = new();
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

        // Refusing a repeat would leave the outcome of the earlier attempt unknown.
        var valueBytes = isRepeat ? 0 : UnreservedValueOf(command);
        var needsTurn = MayBeCostly(command);
        if (!needsTurn && valueBytes == 0) return envelope;

        var ticket = new LeaderTicket(context.LeaderGate, now + command.Budget) { Client = envelope.Client };
        var admitted = envelope with { Ticket = ticket };
        var limit = command.ReplyLimit > 0 ? LeaderGate.MaxValueBytes : context.Memory.Limit;
        var fits = valueBytes == 0 || ticket.TryUseValue(command.Key, valueBytes, limit, now);
        if (!fits)
        {
            envelope.Reply(ReplyShortage.RefusalOf(command, ReservationFor(command, valueBytes)));
            return null;
        }
        if (!needsTurn) return admitted;

        ticket.Turn = new CommandTurn(context, coordinator, admitted, now);
        if (!isRepeat && _waiting.Count > 0)
        {
            Add(ticket.Turn);
            return null;
        }
        ticket.Turn.Start(now);
        return admitted;
    }

    public void Add(CommandTurn turn)
    {
        if (_waiting.Count >= MaxWaiting || _bytes >= MaxBytes)
        {
            turn.Refuse();
            return;
        }
        _waiting.Enqueue(turn, turn.WaitsUntil);
        _bytes += turn.Command.Invocation.Length;
        if (_alarm is null) context.Alarms.Set(ref _alarm, CommandMeter.Tick, coordinator);
    }

    public void OnAlarm(Alarm alarm, TimeSpan now)
    {
        if (alarm != _alarm) return;
        _alarm = null;
        Release(context.LeaderGate.Meter.Room(), now);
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
                next.Refuse();
                continue;
            }
            room--;
            var envelope = next.EndWait(now);
            next.Start(now);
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

    /// <summary>Returns the reply limit by which a leader recognizes that the port has admitted a command as large.</summary>
    private static int ReservationFor(ClientProtocol.RunCommand command, int valueBytes)
    {
        // The first limit of a transaction's part is small, whereas an idle port gives any command a generous one.
        if (command.Kind == InvocationKind.TransactionStep) return valueBytes;
        return Math.Max(valueBytes, RequestMemory.MaxFirstReplyBytes + 1);
    }

    /// <summary>Returns the size of the large value of a command that its port has taken for a small one; otherwise 0.</summary>
    private int UnreservedValueOf(ClientProtocol.RunCommand command)
    {
        var bytes = context.Memory.LargeValues.SizeOf(command.Key);
        var isKnownToPort = bytes <= 2L * command.Invocation.Length || ReservationFor(command, bytes) <= command.ReplyLimit;
        if (isKnownToPort) return 0;
        if (command.Kind == InvocationKind.Command) return bytes;

        // The other steps of a transaction release keys, and must not be refused.
        var isRepeatablePart = command is { ReplyLimit: > 0, Kind: InvocationKind.TransactionStep }
            && TransactionStep.Decode(command.Invocation) is { HasPart: true };
        return isRepeatablePart ? bytes : 0;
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
}
