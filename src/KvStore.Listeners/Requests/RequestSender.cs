using System.Runtime.InteropServices;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Listeners.Runtime;
using KvStore.Node.Actors;
using KvStore.Node.Overload;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Listeners.Requests;

/// <summary>
/// Sends the listeners' requests to this node's coordinator, and numbers their commands. Each <see cref="PendingRequest"/> makes
/// its own attempts. The attempts of one iteration of the loop leave in one pass, and the replies are handled in another. A pass
/// reads the clock and takes the lock once. Thread-safe.
/// </summary>
internal sealed class RequestSender
{
    private readonly ulong _session;
    private readonly SessionNumbers _numbers = new();
    private readonly Lock _gate = new();
    private readonly MessageBatcher _batcher = new();
    private readonly RequestTimeouts _timeouts;
    private readonly List<TimeSpan> _ended = [];

    /// <param name="coordinator">This node's coordinator.</param>
    /// <param name="grace">The extra wait for a reply, beyond the request's budget.</param>
    /// <param name="runtime">Null for the machine's.</param>
    /// <param name="queue">Runs the passes; null for the thread pool.</param>
    public RequestSender(IActorRef coordinator, TimeSpan grace, ListenerRuntime? runtime = null, IWorkQueue? queue = null)
    {
        var source = runtime ?? ListenerRuntime.Machine;
        (Coordinator, Grace, Time, Queue) = (coordinator, grace, source.Time, queue ?? ThreadPoolQueue.Instance);
        (_session, _timeouts) = (source.NewSession(), new RequestTimeouts(Time, _gate));
        (Unsent, Answered) = (new RequestInbox(Queue, SendAttempts), new RequestInbox(Queue, HandleReplies));
        Window = new ByteWindow(Time);
    }

    /// <summary>Whether the commands come from the store itself, and so may write to internal buckets.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Counts the attempts in flight as load, unless it is null.</summary>
    public AdmissionGate? Admission { get; set; }

    /// <summary>Returns the largest reply to a request that has reserved nothing, or 0 for no limit.</summary>
    public Func<int> FirstReplyLimit { get; set; } = static () => 0;

    public IWorkQueue Queue { get; }

    /// <summary>Is given each write and command before it is sent, with the token of its connection; normally null.</summary>
    public Action<ClientProtocol.ILeaderRequest, CancellationToken>? WriteObserver { get; set; }

    internal IActorRef Coordinator { get; }

    internal ByteWindow Window { get; }

    internal TimeSpan Grace { get; }

    internal TimeProvider Time { get; }

    /// <summary>The requests whose next attempt is due.</summary>
    private RequestInbox Unsent { get; }

    /// <summary>The requests whose attempt has ended.</summary>
    internal RequestInbox Answered { get; }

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

    internal void Enqueue(PendingRequest request)
    {
        Admission?.OnQueued();
        Unsent.Add(request);
    }

    internal void OnEnded(ClientProtocol.IClientRequest request)
    {
        if (request is ClientProtocol.RunCommand command && command.Request.Session == _session)
            _numbers.End(command.Request.Sequence);
    }

    private void SendAttempts()
    {
        lock (_gate)
        {
            var next = Unsent.TakeAll();
            var (now, total) = (Time.GetElapsedTime(0), 0);
            for (var queued = next; queued is not null; queued = queued.Next) total++;
            var sentAt = Admission?.OnSent(total) ?? default;
            for (var count = 1; next is { } request; count++)
            {
                (next, request.Next) = (request.Next, null);
                request.SentAt = sentAt;
                _timeouts.Add(request);
                if (request.BeginAttempt(now) is { } message) _batcher.Tell(Coordinator, message, request);
                else Answered.Add(request);
                if (count % BatchProtocol.MaxEntries == 0) _batcher.Flush();
            }
            _batcher.Flush();
        }
    }

    private void HandleReplies()
    {
        var next = Answered.TakeAll();
        lock (_gate)
        {
            for (var ended = next; ended is not null; ended = ended.Next)
            {
                _timeouts.Remove(ended);
                _ended.Add(ended.SentAt);
            }
            Admission?.OnEnded(CollectionsMarshal.AsSpan(_ended));
            _ended.Clear();
        }
        var time = new ReplyTime(Time.GetTimestamp());
        var now = Time.GetElapsedTime(0, time.Timestamp);
        while (next is { } request)
        {
            (next, request.Next) = (request.Next, null);
            request.OnAttemptEnded(now, ref time);
        }
    }

    private sealed class AwaitedRequest : PendingRequest
    {
        /// <summary>Continuations run on the thread pool, because those of HTTP handlers may block.</summary>
        private readonly TaskCompletionSource<IWireMessage?> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<IWireMessage?> Reply => _reply.Task;

        protected override ReplyMemory? Memory { get; } = ReplyMemory.Current;

        protected override void OnEnded(IWireMessage? reply, ref ReplyTime time) => _reply.SetResult(reply);

        protected override void OnFailed(Exception failure) => _reply.TrySetException(failure);
    }
}
