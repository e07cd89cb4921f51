using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Node.Memory;
using KvStore.Node.Sending;
using KvStore.Ports.Runtime;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Ports.Requests;

/// <summary>Numbers the listeners' commands, and starts each <see cref="PortRequest"/>. Thread-safe.</summary>
internal sealed class PortSender
{
    private readonly ulong _session;
    private readonly SessionNumbers _numbers = new();

    /// <param name="coordinator">This node's coordinator.</param>
    /// <param name="grace">The extra wait for a reply, beyond the request's budget.</param>
    /// <param name="runtime">Null for the machine's.</param>
    /// <param name="queue">Runs the passes; null for the thread pool.</param>
    public PortSender(IActorRef coordinator, TimeSpan grace, ListenerRuntime? runtime = null, IWorkQueue? queue = null)
    {
        var source = runtime ?? ListenerRuntime.Machine;
        _session = source.NewSession();
        Attempts = new RequestSender(() => coordinator, source.Time, queue ?? ThreadPoolQueue.Instance) { Grace = grace };
    }

    /// <summary>Whether the commands come from the store itself, and so may write to internal buckets.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Whether the port orders its requests with the pipelines of all nodes itself.</summary>
    public bool TakesLatches { get; set; }

    /// <summary>Returns the largest reply to a request that has reserved nothing, or 0 for no limit.</summary>
    public Func<int> FirstReplyLimit { get; set; } = static () => 0;

    /// <summary>Holds the large replies of reads that have no memory of their own.</summary>
    public RequestMemory Memory { get; set; } = RequestMemory.Unlimited();

    /// <summary>Is given each write and command before it is sent, with the token of its connection; normally null.</summary>
    public Action<ClientProtocol.ILeaderRequest, CancellationToken>? WriteObserver { get; set; }

    internal RequestSender Attempts { get; }

    /// <summary>
    /// Returns the request for an encoded command, which must then be sent. It also carries the sequence number up to which all
    /// commands of this sender have finished, so that their cached replies can be dropped.
    /// </summary>
    public ClientProtocol.RunCommand NextCommand(BucketKey key, ReadOnlyMemory<byte> command, TimeSpan budget) =>
        new(new RequestId(_session, _numbers.Begin()), key, command, budget) { Settled = _numbers.Settled };

    /// <summary>Sends an encoded command under the next request ID. Returns the reply, or null on a timeout.</summary>
    public Task<IWireMessage?> Run(BucketKey key, ReadOnlyMemory<byte> command, TimeSpan budget, CancellationToken cancelled) =>
        Send(NextCommand(key, command, budget), cancelled);

    /// <summary>Returns the reply, or null on a timeout.</summary>
    public Task<IWireMessage?> Send(ClientProtocol.IClientRequest request, CancellationToken cancelled)
    {
        var pending = new AwaitedRequest();
        pending.Start(this, request, cancelled);
        return pending.Reply.WaitAsync(cancelled);
    }

    internal void OnEnded(ClientProtocol.IClientRequest request)
    {
        if (request is ClientProtocol.RunCommand command && command.Request.Session == _session)
            _numbers.End(command.Request.Sequence);
    }

    private sealed class AwaitedRequest : PortRequest
    {
        /// <summary>Continuations run on the thread pool, because those of HTTP handlers may block.</summary>
        private readonly TaskCompletionSource<IWireMessage?> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<IWireMessage?> Reply => _reply.Task;

        protected override ReplyMemory? Memory { get; } = ReplyMemory.Current;

        protected override void OnEnded(IWireMessage? reply, ref ReplyTime time) => _reply.SetResult(reply);

        protected override void OnFailed(Exception failure) => _reply.TrySetException(failure);
    }
}
