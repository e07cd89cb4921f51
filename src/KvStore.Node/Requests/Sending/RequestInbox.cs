using KvStore.Transport.Loop;

namespace KvStore.Node.Sending;

/// <summary>
/// Collects requests for one pass, which runs behind the work that is queued when the first arrives. It takes no lock and
/// allocates nothing, because a request is in at most one inbox. Thread-safe; passes may overlap.
/// </summary>
/// <param name="queue">Runs the passes.</param>
/// <param name="pass">Calls <see cref="TakeAll"/> once, and handles the requests.</param>
internal sealed class RequestInbox(IWorkQueue queue, Action pass) : IThreadPoolWorkItem
{
    private PendingRequest? _newest;

    public void Add(PendingRequest request)
    {
        PendingRequest? earlier;
        do request.Next = earlier = Volatile.Read(ref _newest);
        while (!ReferenceEquals(Interlocked.CompareExchange(ref _newest, request, earlier), earlier));
        if (earlier is null) queue.Post(this);
    }

    /// <summary>Returns the oldest request, which is linked to the others in order.</summary>
    public PendingRequest? TakeAll()
    {
        PendingRequest? oldest = null;
        var request = Interlocked.Exchange(ref _newest, null);
        while (request is not null)
        {
            var earlier = request.Next;
            request.Next = oldest;
            oldest = request;
            request = earlier;
        }
        return oldest;
    }

    void IThreadPoolWorkItem.Execute()
    {
        StageMeter.Enter(Stage.Port);
        pass();
    }
}
