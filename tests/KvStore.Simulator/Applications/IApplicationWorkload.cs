namespace KvStore.Simulator.Applications;

/// <summary>Work that every application process does, with a history that outlives the processes.</summary>
internal interface IApplicationWorkload
{
    /// <summary>The number of operations that have succeeded.</summary>
    int Operations { get; }

    /// <summary>Works until it is stopped. The task of a process that crashes never completes.</summary>
    Task Run(Application application, CancellationToken stopped);

    /// <summary>Returns whether the workload has succeeded in a process after the given time.</summary>
    bool HasProgressed(Application application, TimeSpan since);

    /// <summary>Reads the final state after all processes have stopped, and returns the violations.</summary>
    Task<IEnumerable<string>> Check(Application reader);
}
