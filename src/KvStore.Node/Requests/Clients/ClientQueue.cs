using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Node.Clients;

/// <summary>
/// The place where the requests of one .NET client wait for the client's turns at the gate. They cannot stay in the
/// socket, because pings that wait behind them would make the node look slow. Thread-safe.
/// <para>Invariants: (1) first attempts get their turns in order; (2) a request's deadline keeps running while it waits.</para>
/// </summary>
internal sealed class ClientQueue(ClientSender sender, AdmissionGate gate, IWorkQueue work)
{
    /// <summary>Twice what a client has in flight by default.</summary>
    public const int MaxWaiting = 8192;

    /// <summary>The limit on the waiting values that are too small for the memory budget to charge.</summary>
    public const int MaxSmallBytes = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Queue<(IClientRequest Request, ClientReply ReplyTo, TimeSpan Since, TimeSpan Until)> _waiting = new();
    private int _smallBytes;

    public void Submit(IWireMessage message, ClientReply replyTo)
    {
        if (message is not IClientRequest request)
        {
            sender.SendUncounted(message, replyTo);
            return;
        }

        // Refusing a repeat would leave the outcome of the earlier attempt unknown.
        if (request is RunCommand { IsRepeat: true } or StrongKeyRequest { IsRepeat: true })
        {
            sender.Send(request, replyTo);
            return;
        }
        var wait = Add(request, replyTo);
        if (wait is not null) _ = TakeTurns(wait);
    }

    private static int SmallBytesOf(IClientRequest request)
    {
        var bytes = PortTicket.BytesOf(request);
        return bytes <= RequestMemory.SmallBytes ? bytes : 0;
    }

    /// <summary>Starts, refuses or queues a request. Returns how long it may wait if it is the first in the queue.</summary>
    private TimeSpan? Add(IClientRequest request, ClientReply replyTo)
    {
        lock (_lock)
        {
            if (_waiting.Count == 0 && gate.TryAdmitSingle()) sender.Send(request, replyTo);
            else if (_waiting.Count == MaxWaiting || _smallBytes >= MaxSmallBytes) Refuse(request, replyTo);
            else
            {
                var now = gate.Now;
                // The reply must arrive before the client abandons the attempt, or the outcome is unknown to it.
                var wait = ClientDeadline.TimeToStart(request, now) * 2 / 3;
                if (wait > gate.ShortWait) wait = gate.ShortWait;
                _waiting.Enqueue((request, replyTo, now, now + wait));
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
                if (next.Until <= now) Refuse(next.Request, next.ReplyTo);
                else if (slots-- == 0) return next.Until - now;
                else sender.Send(ClientDeadline.After(next.Request, now - next.Since), next.ReplyTo);
                _smallBytes -= SmallBytesOf(next.Request);
            }
            return null;
        }
    }

    private static void Refuse(IClientRequest request, ClientReply replyTo)
    {
        AdmissionGate.CountRefusal();
        replyTo.OnReply(new Busy(request.Request));
    }
}
