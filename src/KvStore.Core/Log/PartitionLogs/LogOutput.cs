using KvStore.Core.Identity;

namespace KvStore.Core.PartitionLogs;

/// <summary>Collects the output of a log's parts. Messages to the node itself and replies to its own calls stay inside.</summary>
internal sealed class LogOutput(NodeId self)
{
    public NodeId Self => self;

    public List<LogEffect> Effects { get; } = [];

    public Queue<LogMessage> ToSelf { get; } = new();

    public Queue<LogEffect.Reply> OwnReplies { get; } = new();

    /// <summary>The replies for <see cref="HeldReplies"/>.</summary>
    public Queue<LogEffect.Reply> ToHold { get; } = new();

    /// <summary>The calls for <see cref="DetachedReads"/> whose batch has ended.</summary>
    public Queue<LogCall> ToRead { get; } = new();

    public void Send(NodeId to, LogMessage message)
    {
        if (to == self) ToSelf.Enqueue(message);
        else Effects.Add(new LogEffect.Send(to, message));
    }

    public void Reply(LogCall call, LogResult result)
    {
        if (call.Tag is null) OwnReplies.Enqueue(new LogEffect.Reply(call, result));
        else if (result.Answer is LogAnswer.ReadAdmitted) ToRead.Enqueue(call);
        else if (result.Hold is not null) ToHold.Enqueue(new LogEffect.Reply(call, result));
        else Effects.Add(new LogEffect.Reply(call, result));
    }
}
