namespace KvStore.Core.Registers;

/// <summary>A message that a <see cref="RegisterSweep"/> sends to every acceptor of its key.</summary>
internal abstract record SweepStep
{
    private SweepStep()
    {
    }

    /// <summary>Phase 1.</summary>
    public sealed record Prepare(Ballot Ballot) : SweepStep;

    /// <summary>Phase 2.</summary>
    public sealed record Accept(Ballot Ballot, RegisterValue Value) : SweepStep;

    /// <summary>All acceptors have accepted a blank at this ballot. One that still holds it may purge the record.</summary>
    public sealed record Forget(Ballot Ballot) : SweepStep;
}
