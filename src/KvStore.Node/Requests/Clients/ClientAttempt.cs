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
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(500);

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

    protected override RequestSender Sender => _clients.Attempts;

    private PortTicket Ticket => _ticket ??= Sender.NewTicket();

    private TimeSpan Now => Sender.Time.GetElapsedTime(0);

    public void Start()
    {
        if (Request is ClientProtocol.Get get) get.ReplyLimit = _clients.Memory.FirstReplyBytes;
        Sender.Enqueue(this);
    }

    /// <summary>Starts a write once an earlier one on its key has started, and the cluster has room for its bytes.</summary>
    public async Task StartAfter(Task? earlier)
    {
        try
        {
            // Unlike those of other ports, its deadline is already running, and its client retries only a few times. So it waits
            // briefly, and then runs beside the admitted requests instead of failing behind another port's backlog.
            var arrived = Now;
            var patience = ClientDeadline.TimeToStart(Request, arrived) / 3;
            if (patience > MaxWait) patience = MaxWait;
            if (earlier is not null) await earlier;
            await Ticket.TakeBytes(PortTicket.BytesOf(Request), within: arrived + patience - Now);

            // The earlier write may have had a longer timeout.
            var now = Now;
            Request = ClientDeadline.After(Request, now - arrived);
            if (ClientDeadline.TimeToStart(Request, now) > TimeSpan.Zero && Request.Budget > TimeSpan.Zero) Sender.Enqueue(this);
            else Refuse();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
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
            await Ticket.ReserveReply(new ReadMemory(_clients.Memory.Reads ?? _clients.Memory), limit, Sender.Time);
            var elapsed = Now - SentAt;
            if (elapsed >= get.Budget / 2)
            {
                Refuse();
                return;
            }
            StartOver(get with { ReplyLimit = limit, Budget = get.Budget - elapsed });
            Sender.Enqueue(this);
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private void Refuse()
    {
        AdmissionGate.CountRefusal();
        End(new ClientProtocol.Busy(Request.Request));
    }

    private void End(IWireMessage? reply)
    {
        if (reply is not null) _replyTo.OnReply(reply);
        _ticket?.Dispose();

        // A link keeps this object until its peer replies, and must not keep the values with it.
        Request = null!;
        LastReply = null;
    }

    /// <summary>Holds one reply until it is delivered. The client's connection then charges it until it is sent.</summary>
    private sealed class ReadMemory(RequestMemory stage) : IReplyMemory
    {
        private readonly RequestMemory.Share _share = stage.Open();

        public async Task<bool> Reserve(long limit, int refusals, TimeProvider time)
        {
            await _share.TakeForReply(RequestMemory.CopiesOfReply * limit, CancellationToken.None);
            return true;
        }

        public void Settle(long limit, bool isUsed) => _share.Dispose();
    }
}
