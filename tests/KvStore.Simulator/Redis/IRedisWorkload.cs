namespace KvStore.Simulator.Redis;

/// <summary>Redis clients that record what they are told, and check it.</summary>
internal interface IRedisWorkload
{
    int Operations { get; }

    /// <summary>Prepares the keys, and starts the clients that stay connected until the check.</summary>
    Task Start() => Task.CompletedTask;

    /// <summary>Runs the other clients: once during the faults, and once after the recovery.</summary>
    Task Run(Task until);

    /// <summary>Closes all connections, and returns the violations.</summary>
    Task<IReadOnlyList<string>> Check();
}
