using KvStore.Node.Addresses;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>
/// The place where the requests of one .NET client wait for their turns and bytes at the gate. They cannot stay in the
/// socket, because pings that wait behind them would make the node look slow. Thread-safe.
/// <para>Invariants: (1) first attempts start in order; (2) a request's deadline keeps running while it waits.</para>
/// </summary>
internal sealed class ClientQueue(ClientSender sender, AdmissionGate gate, IWorkQueue work)
{
    /// <summary>Twice what a client has in flight by default.</summary>
    public const int MaxWaiting = 8192;

    /// <summary>The limit on the waiting values that are too small for the memory budget to charge.</summary>
    public const int MaxSmallBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Queue<Waiter> _waiting = new();
    private int _smallBytes;

    public void Submit(IWireMessage message, ClientReply replyTo)
    {
        // Other messages, such as a watch, are no load.
        if (message is not IClientRequest request)
        {
            sender.Coordinator.Tell(message, new ReplyAddress(replyTo));
            return;
        }

        // Refusing a repeat would leave the outcome of the earlier attempt unknown.
        var attempt = new ClientAttempt(sender, request, replyTo);
        if (request is RunCommand { IsRepeat: true } or StrongKeyRequest { IsRepeat: true }) attempt.Start();
        else Admit(request, attempt);
    }

    /// <summary>Starts, refuses or queues a request.</summary>
    private void Admit(IClientRequest request, ClientAttempt attempt)
    {
        var bytes = PortTicket.BytesOf(request);
        lock (_lock)
        {
            var hasTurn = _waiting.Count == 0 && gate.TryAdmitSingle();
            if (hasTurn && bytes < PortTicket.LargeBytes)
            {
                attempt.Start();
                return;
            }
            if (_waiting.Count == MaxWaiting || _smallBytes >= MaxSmallBytes)
            {
                attempt.Refuse();
                return;
            }

            // The reply must arrive before the client abandons the attempt, or the outcome is unknown to it.
            var now = gate.Now;
            var wait = ClientDeadline.TimeToStart(request, now) * 2 / 3;
            var waiter = new Waiter(attempt, bytes, now, wait < gate.ShortWait ? wait : gate.ShortWait);
            _waiting.Enqueue(waiter);
            _smallBytes += waiter.SmallBytes;
            if (_waiting.Count == 1) _ = Drain(waiter, slots: hasTurn ? 1 : 0);
        }
    }

    /// <summary>Serves the queue until it is empty. A request stays in it until it starts, so that none overtakes it.</summary>
    private async Task Drain(Waiter first, int slots)
    {
        for (var next = first; next is not null; next = RemoveFirst())
        {
            if (slots == 0 && gate.Now < next.Until) slots = await gate.Wait(1, int.MaxValue, next.Until - gate.Now, work);
            if (slots == 0 || gate.Now >= next.Until)
            {
                next.Attempt.Refuse();
                continue;
            }
            slots--;

            // Unlike those of other ports, its deadline is already running, and its client retries only a few times. So it waits
            // briefly, and then runs without its bytes instead of failing behind the backlog of another port.
            if (next.Bytes >= PortTicket.LargeBytes)
                await next.Attempt.Ticket.TakeBytes(next.Bytes, within: next.Since + (next.MaxWait / 2) - gate.Now);
            next.Attempt.StartAfter(gate.Now - next.Since);
        }
    }

    /// <summary>Returns the request after the removed one, or null if there is none.</summary>
    private Waiter? RemoveFirst()
    {
        lock (_lock)
        {
            _smallBytes -= _waiting.Dequeue().SmallBytes;
            return _waiting.Count > 0 ? _waiting.Peek() : null;
        }
    }

    private sealed record Waiter(ClientAttempt Attempt, int Bytes, TimeSpan Since, TimeSpan MaxWait)
    {
        public TimeSpan Until => Since + MaxWait;

        public int SmallBytes => Bytes <= RequestMemory.SmallBytes ? Bytes : 0;
    }
}
