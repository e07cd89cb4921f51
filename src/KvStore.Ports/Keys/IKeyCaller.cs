using KvStore.Ports.Requests;
using KvStore.Redis.Commands;

namespace KvStore.Ports.Keys;

/// <summary>Receives the result of a command on one key. One method is called, once, on any thread.</summary>
internal interface IKeyCaller
{
    /// <summary>Whether other work waits for the result, and continues on the thread that delivers it.</summary>
    bool IsAwaited { get; }

    /// <summary>Whether <see cref="Memory"/> exists, or would be created.</summary>
    bool HasMemory { get; }

    /// <summary>The memory for a large reply.</summary>
    ReplyMemory? Memory { get; }

    /// <summary>Handles the result, which was known at the timestamp.</summary>
    void OnOutcome(Outcome<Reply> outcome, long timestamp);

    /// <summary>Handles an exception of the listener's own code, including one of <see cref="OnOutcome"/>.</summary>
    void OnFailure(Exception failure);
}

/// <summary>Completes a task with the result. Its continuation runs on the caller's thread.</summary>
internal sealed class AwaitingCaller : TaskCompletionSource<Outcome<Reply>>, IKeyCaller
{
    public bool IsAwaited => true;

    public bool HasMemory => Memory is not null;

    public ReplyMemory? Memory { get; } = ReplyMemory.Current;

    public void OnOutcome(Outcome<Reply> outcome, long timestamp) => SetResult(outcome);

    public void OnFailure(Exception failure) => TrySetException(failure);
}
