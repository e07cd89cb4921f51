using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Combined.Features;

/// <summary>The clients of one <see cref="Feature"/> and their checker, as the steps of a combined run.</summary>
/// <param name="Start">Prepares the data, before the faults.</param>
/// <param name="Run">Runs the clients until a task has ended.</param>
/// <param name="Check">Reads the data after the recovery, and returns the violations.</param>
internal sealed record Workload(Func<Task> Start, Func<Task, Task> Run, Func<Task<IEnumerable<string>>> Check)
{
    /// <summary>Runs the clients after the recovery, when no request may fail.</summary>
    public Func<Task, Task> RunAgain { get; init; } = _ => Task.CompletedTask;

    /// <summary>Sends the last requests, which can no longer change what the other features and the audit see.</summary>
    public Func<Task> AfterAudit { get; init; } = () => Task.CompletedTask;

    /// <summary>Checks what needs no running cluster.</summary>
    public Func<IEnumerable<string>> CheckAfterRun { get; init; } = () => [];

    public static Workload Of(IRedisWorkload clients) =>
        new(clients.Start, clients.Run, async () => await clients.Check()) { RunAgain = clients.Run };

    /// <summary>Returns this workload with a further first step.</summary>
    public Workload After(Func<Task> preparation) => this with
    {
        Start = async () =>
        {
            await preparation();
            await Start();
        },
    };
}
