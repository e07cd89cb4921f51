namespace KvStore.Simulator.Worlds;

/// <summary>The kind of a simulation step, as shown in the trace.</summary>
internal enum StepKind
{
    /// <summary>An actor's mailbox runs.</summary>
    Mailbox = 1,

    /// <summary>A node's timer fires, or its engine runs a job.</summary>
    Timer,

    /// <summary>The scenario resumes after a delay.</summary>
    Scenario,

    /// <summary>Data arrives at the other end of a connection.</summary>
    Wire,

    /// <summary>An actor handles a message, as part of a step.</summary>
    Message,

    /// <summary>A crash, network partition or pause starts or ends.</summary>
    Fault,

    /// <summary>A node writes to a file, as part of a step.</summary>
    Write,
}
