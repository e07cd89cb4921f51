using KvStore.Core.Identity;

namespace KvStore.Core.Elections;

/// <summary>A candidate's standing after it was asked to lead a partition.</summary>
internal enum Candidacy : byte
{
    /// <summary>It leads in the given term.</summary>
    Leads = 0,

    /// <summary>The other primaries keep the leader of the given term.</summary>
    Outvoted = 1,

    /// <summary>It is not a primary, or cannot reach a majority of the primaries.</summary>
    Declined = 2,
}

/// <summary>A candidate's reply to a node that looks for the partition's leader.</summary>
/// <param name="Status">The candidate's standing.</param>
/// <param name="Term">Its own term or the incumbent's; none if it declined.</param>
/// <param name="Relay">If it was outvoted, a primary that can relay requests to the incumbent, or the incumbent itself.</param>
internal readonly record struct ElectionResult(Candidacy Status, Term Term = default, NodeId Relay = default);
