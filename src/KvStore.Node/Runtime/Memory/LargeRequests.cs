using Akka.Actor;

namespace KvStore.Node.Memory;

/// <summary>
/// Charges the large requests of one .NET client to the node's memory until they are answered. Used by the connection's reader;
/// any thread may reply.
/// </summary>
internal sealed class LargeRequests(RequestMemory.Share memory, IActionScheduler scheduler)
{
    /// <summary>A request whose actor has failed gets no reply. It is released after the longest request timeout.</summary>
    private static readonly TimeSpan AnsweredWithin = TimeSpan.FromMinutes(1);

    private int _latestBytes;

    /// <summary>Returns the reply address for a request that has arrived.</summary>
    public IActorRef Charge(IInternalActorRef client, int bytes)
    {
        if (bytes <= RequestMemory.SmallBytes) return client;
        memory.Change(_latestBytes = RequestMemory.CopiesOfWrite * bytes);
        var address = new ReplyAddress(client, memory, _latestBytes);
        address.Timer = scheduler.ScheduleOnceCancelable(AnsweredWithin, address.Release);
        return address;
    }

    /// <summary>If a large request has arrived since the last call, waits until there is room for another of its size.</summary>
    public ValueTask WaitForRoom() => _latestBytes == 0 ? default : WaitFor(Interlocked.Exchange(ref _latestBytes, 0));

    public void Close() => memory.Dispose();

    private async ValueTask WaitFor(int bytes)
    {
        await memory.Take(bytes, input: 0, CancellationToken.None);
        memory.Change(-bytes);
    }

    private sealed class ReplyAddress(IInternalActorRef client, RequestMemory.Share memory, int bytes) : MinimalActorRef
    {
        private int _bytes = bytes;

        public ICancelable? Timer { get; set; }

        public override ActorPath Path => client.Path;

        public override IActorRefProvider Provider => client.Provider;

        public void Release()
        {
            if (Interlocked.Exchange(ref _bytes, 0) is > 0 and var held) memory.Change(-held);
        }

        protected override void TellInternal(object message, IActorRef sender)
        {
            Timer?.Cancel();
            Release();
            client.Tell(message, sender);
        }
    }
}
