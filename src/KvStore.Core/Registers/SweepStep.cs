namespace KvStore.Core.Registers;

/// <summary>What a <see cref="RegisterSweep"/> wants sent to every acceptor of its key.</summary>
public abstract record SweepStep
{
    private SweepStep()
    {
    }

    /// <summary>Phase 1.</summary>
    public sealed record Prepare(Ballot Ballot) : SweepStep;

    /// <summary>Phase 2.</summary>
    public sealed record Accept(Ballot Ballot, RegisterValue Value) : SweepStep;

    /// <summary>All have accepted a blank at this ballot: who still holds that may let go of it.</summary>
    public sealed record Forget(Ballot Ballot) : SweepStep;
}
