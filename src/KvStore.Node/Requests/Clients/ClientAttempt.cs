using KvStore.Core.Routing;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Routing;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Clients;

/// <summary>
/// One attempt of a .NET client, with its <see cref="PortTicket"/>. The client makes the further attempts itself, so this node
/// repeats only a read whose reply needs a reservation.
/// <para>Invariant: the ticket is released by the attempt's timeout, even if no reply arrives.</para>
/// </summary>
internal sealed class ClientAttempt : PendingRequest
{
    private readonly ClientSender _clients;
    private readonly ClientReply _replyTo;
    private readonly bool _isRead;
    private PortTicket? _ticket;

    public ClientAttempt(ClientSender clients, ClientProtocol.IClientRequest request, ClientReply replyTo)
    {
        _clients = clients;
        _replyTo = replyTo;
        _isRead = request is ClientProtocol.Get;
        Request = request;
    }

    public PortTicket Ticket => _ticket ??= Sender.NewTicket();

    protected override RequestSender Sender => _clients.Attempts;

    private TimeSpan Now => Sender.Admission?.Now ?? SentAt;

    public void Start()
    {
        // The client would not understand the refusal of a command with a limit, so one that it has set is ignored.
        (Request as ClientProtocol.ILimitedRequest)?.ReplyLimit = _isRead ? _clients.Memory.FirstReplyBytes : 0;
        Sender.Enqueue(this);
    }

    public void StartAfter(TimeSpan waited)
    {
        Request = ClientDeadline.After(Request, waited);
        if (Request.Budget > TimeSpan.Zero) Start();
        else Refuse();
    }

    public void Refuse()
    {
        AdmissionGate.CountRefusal();
        End(new ClientProtocol.Busy(Request.Request));
    }

    /// <summary>A request without any time left is sent too, so that the coordinator refuses it in its own words.</summary>
    protected override RequestAttempts PlanAttempts(TimeSpan now) =>
        new(RequestKind.SingleAttempt, now + TimeSpan.FromTicks(Math.Max(1, Request.Budget.Ticks)));

    protected override object MessageOf(ClientProtocol.RunCommand command) => command;

    protected override void OnAttemptsEnded(ref ReplyTime time)
    {
        if (ShortageIn(LastReply) is { } shortage)
        {
            _ = ReadAgain((ClientProtocol.Get)Request, shortage.NextLimit);
            return;
        }
        _ticket?.EndAttempt(isServed: RequestOutcomes.Of(LastReply) == RequestOutcome.Answered);
        End(LastReply);
    }

    /// <summary>A transaction across partitions can take longer than its budget, and its client may still be waiting.</summary>
    protected override void OnLateReply(IWireMessage reply)
    {
        if (ShortageIn(reply) is null) _replyTo.OnReply(reply);
    }

    /// <summary>The client times out, because the outcome may be unknown.</summary>
    protected override void Fail(Exception failure)
    {
        _ticket?.Dispose();
        _clients.Failures.Report(PortFailures.Client, failure);
    }

    private ReplyShortage? ShortageIn(IWireMessage? reply) =>
        _isRead && reply is ClientProtocol.CommandDone done ? ReplyShortage.In(done.Answer) : null;

    private async Task ReadAgain(ClientProtocol.Get get, int limit)
    {
        try
        {
            // The other half of its time is for the second read.
            var memory = new ReadMemory(_clients.Memory, within: SentAt + (get.Budget / 2) - Now);
            var isReserved = await Ticket.ReserveReply(memory, limit, Sender.Time);
            var timeLeft = SentAt + get.Budget - Now;
            if (!isReserved || timeLeft <= TimeSpan.Zero)
            {
                Refuse();
                return;
            }
            StartOver(get with { ReplyLimit = limit, Budget = timeLeft });
            Sender.Enqueue(this);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private void End(IWireMessage? reply)
    {
        if (reply is not null) _replyTo.OnReply(reply);
        _ticket?.Dispose();

        // A link keeps this object until its peer replies, and must not keep the values with it.
        Request = null!;
        LastReply = null;
    }
}
