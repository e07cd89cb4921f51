using System.Runtime.CompilerServices;
using Akka.Actor;

namespace KvStore.Ports.Runtime;

/// <summary>The forms of waiting that a simulation can replay.</summary>
internal static class Waits
{
    public static Task Delay(this TimeProvider time, TimeSpan delay, CancellationToken cancelled = default) =>
        Task.Delay(delay, time, cancelled);

    /// <summary>Creates a timer that does not run until it is changed.</summary>
    public static ITimer CreateTimer(this TimeProvider time, TimerCallback callback) =>
        time.CreateTimer(callback, state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    /// <summary>Awaits the end of a task, and ignores its failure.</summary>
    public static ConfiguredTaskAwaitable IgnoringFailure(this Task task) =>
        task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Like Akka.NET's <c>Ask</c>, whose own timeout always uses the machine's clock.</summary>
    /// <exception cref="AskTimeoutException">No reply arrived in time.</exception>
    public static async Task<T> Ask<T>(
        this TimeProvider time, IActorRef actor, object message, TimeSpan timeout, CancellationToken cancelled = default)
    {
        using var ended = new CancellationTokenSource(timeout, time);
        using var link = cancelled.Register(ended.Cancel);
        try
        {
            return await actor.Ask<T>(message, Timeout.InfiniteTimeSpan, ended.Token);
        }
        catch (OperationCanceledException) when (!cancelled.IsCancellationRequested)
        {
            throw new AskTimeoutException($"{actor.Path} did not reply within {timeout}.");
        }
    }
}
