namespace KvStore.Core.Membership;

/// <summary>The outcome of a ring proposal, as far as the proposer knows.</summary>
internal enum ProposalOutcome
{
    /// <summary>The proposed ring was decided for its epoch.</summary>
    Decided = 1,

    /// <summary>Another ring was decided. The proposal never took effect.</summary>
    Superseded = 2,

    /// <summary>This node learned a later epoch without seeing the decision, so either outcome is possible.</summary>
    Unknown = 3,
}
