using System.Diagnostics;
using KvStore.TestSupport.Processes;

namespace KvStore.TestSupport.Load;

/// <summary>
/// Concurrent clients that each run one operation at a time, at full speed or on a schedule, until the time is over or the load
/// is stopped. Each client starts on a thread of its own, which it may block. Thread-safe once started.
/// </summary>
internal sealed class LoadLoop(int clients)
{
    private Task[] _running = [];
    private volatile bool _isStopped;

    public int Clients => clients;

    /// <summary>The operations per second of all clients together; 0 for no limit.</summary>
    public double Rate { get; init; }

    public double Seconds { get; init; } = double.PositiveInfinity;

    /// <summary>The time since the load began.</summary>
    public Stopwatch Clock { get; } = new();

    public bool IsStopped => _isStopped;

    /// <summary>Completes when all clients have ended, with the failure of any.</summary>
    public Task Completion => Task.WhenAll(_running);

    /// <param name="client">Runs an operation for each of its <see cref="LoadTurns"/>.</param>
    public void Start(Func<LoadTurns, Task> client)
    {
        // The clock starts once all threads exist, so that their creation does not count as latency.
        var begun = new TaskCompletionSource();
        _running = [.. Enumerable.Range(0, clients).Select(number => Task.Factory.StartNew(
            () =>
            {
                begun.Task.Wait();
                return client(new LoadTurns(this, number));
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap())];
        Clock.Start();
        begun.SetResult();
    }

    /// <summary>Runs blocking clients to their end.</summary>
    public void Run(Action<LoadTurns> client)
    {
        Start(turns =>
        {
            client(turns);
            return Task.CompletedTask;
        });
        Completion.GetAwaiter().GetResult();
    }

    /// <summary>Waits until the condition holds, or throws the failure of a client.</summary>
    public Task Until(Func<bool> holds, string what) => Waiting.Until(
        async () =>
        {
            await Task.WhenAll(_running.Where(client => client.IsCompleted));
            return holds();
        },
        what);

    /// <summary>Lets the operations in flight finish, and returns the <see cref="Completion"/>.</summary>
    public Task Stop()
    {
        _isStopped = true;
        return Completion;
    }
}
