using KvStore.Node.Calls;

namespace KvStore.Node.Coordination;

/// <summary>Runs a plain read that cannot join a <see cref="QuorumReadBatch"/>. It holds a request slot until it ends.</summary>
internal sealed class QuorumRead(ClientRead read, RequestCapacity slots) : QuorumRequest
{
    public override void OnStart()
    {
        read.Start(Self);
        IsFinished = read.IsFinished;
    }

    public override void OnMessage(object message)
    {
        read.OnMessage(message);
        IsFinished = read.IsFinished;
    }

    public override void OnEnded()
    {
        read.Stop();
        slots.Release();
    }
}
