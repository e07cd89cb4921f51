using KvStore.Node.Memory;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;

namespace KvStore.Http.Api;

/// <summary>The memory of an HTTP request's replies, one at a time. It waits only briefly.</summary>
internal sealed class ResponseMemory(RequestMemory.Share share) : ReplyMemory
{
    private const int MaxRefusals = 8;

    public override TimeSpan? MaxWait => share.Node.MaxWait;

    protected override bool Continues(int refusals) => refusals < MaxRefusals;

    protected override Task<bool> Take(long bytes) => share.TakeSoon(bytes, input: 0, ListenerRuntime.Machine.Time).AsTask();

    /// <summary>The response may be a copy of the reply, so all of a used reservation is kept.</summary>
    protected override void Return(long taken, long kept)
    {
        if (kept == 0) share.Change(-taken);
    }
}
