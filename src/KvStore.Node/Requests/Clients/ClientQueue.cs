using KvStore.Node.Addresses;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>
/// The place where the requests of one .NET client wait for the client's turns at the gate. They cannot stay in the
/// socket, because pings that wait behind them would make the node look slow. Thread-safe.
/// <para>Invariants: (1) first attempts start in order; (2) a request's deadline and budget keep running while it waits.</para>
/// </summary>
internal sealed class ClientQueue(RequestBatcher coordinator, AdmissionGate gate, IWorkQueue work)
{
    /// <summary>Twice what a client has in flight by default.</summary>
    public const int MaxWaiting = 8192;

    /// <summary>The limit on the waiting values that are too small for the memory budget to charge.</summary>
    public const int MaxSmallBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Queue<(IClientRequest Request, ClientTicket Ticket, TimeSpan Since, TimeSpan Until)> _waiting = new();
    private int _smallBytes;

    public void Submit(IWireMessage message, ClientTicket ticket)
    {
        if (message is not IClientRequest request)
        {
            coordinator.Send(message, new ReplyAddress(ticket));
            return;
        }

        // Refusing a repeat would leave the outcome of the earlier attempt unknown.
        if (request is RunCommand { IsRepeat: true } or StrongKeyRequest { IsRepeat: true })
        {
            Send(request, ticket);
            return;
        }
        var wait = Add(request, ticket);
        if (wait is not null) _ = TakeTurns(wait);
    }

    private static IClientRequest WithBudget(IClientRequest request, TimeSpan budget) => request switch
    {
        Get get => get with { Budget = budget },
        Put put => put with { Budget = budget },
        RunCommand command => command with { Budget = budget },
        StrongKeyRequest strong => strong with { Budget = budget },
        ListKeys list => list with { Budget = budget },
        _ => request,
    };

    private static int SmallBytesOf(IClientRequest request)
    {
        var bytes = request switch
        {
            Put put => put.Value?.Length ?? 0,
            RunCommand command => command.Invocation.Length,
            StrongKeyRequest { Command.NewData: { } data } => data.Length,
            _ => 0,
        };
        return bytes <= RequestMemory.SmallBytes ? bytes : 0;
    }

    /// <summary>Starts, refuses or queues a request. Returns how long it may wait if it is the first in the queue.</summary>
    private TimeSpan? Add(IClientRequest request, ClientTicket ticket)
    {
        lock (_lock)
        {
            if (_waiting.Count == 0 && gate.TryAdmitSingle()) Send(request, ticket);
            else if (_waiting.Count == MaxWaiting || _smallBytes >= MaxSmallBytes) Refuse(request, ticket);
            else
            {
                var now = gate.Now;
                // The reply must arrive before the client abandons the attempt, or the outcome is unknown to it.
                var wait = ((request as ILeaderRequest)?.StartBy - now ?? request.Budget) * 2 / 3;
                if (wait > gate.ShortWait) wait = gate.ShortWait;
                _waiting.Enqueue((request, ticket, now, now + wait));
                _smallBytes += SmallBytesOf(request);
                if (_waiting.Count == 1) return wait;
            }
            return null;
        }
    }

    private async Task TakeTurns(TimeSpan? wait)
    {
        while (wait is { } within) wait = Start(await gate.Wait(1, int.MaxValue, within, work));
    }

    /// <summary>Uses a turn. Returns how long the next request may wait, or null if there is none.</summary>
    private TimeSpan? Start(int slots)
    {
        lock (_lock)
        {
            for (var now = gate.Now; _waiting.TryPeek(out var next); _waiting.Dequeue())
            {
                if (next.Until <= now) Refuse(next.Request, next.Ticket);
                else if (slots-- == 0) return next.Until - now;
                else Send(WithBudget(next.Request, next.Request.Budget - (now - next.Since)), next.Ticket);
                _smallBytes -= SmallBytesOf(next.Request);
            }
            return null;
        }
    }

    private void Send(IClientRequest request, ClientTicket ticket)
    {
        ticket.TakeTurn(gate);
        coordinator.Send(request, new ReplyAddress(ticket));
    }

    private static void Refuse(IClientRequest request, ClientTicket ticket)
    {
        AdmissionGate.CountRefusal();
        ticket.OnReply(new Busy(request.Request));
    }
}
