using KvStore.Core.Paxos;

namespace KvStore.Core.Registers;

/// <summary>
/// All that an acceptor keeps of the purged registers of a partition. A key without a record accepts only higher ballots, and
/// gets only higher versions.
/// </summary>
/// <param name="Ballot">Their highest promised ballot, so that a late message cannot recreate one.</param>
/// <param name="Version">Their highest version, so that a key's versions never repeat.</param>
internal readonly record struct RegisterFloor(Ballot Ballot, ulong Version)
{
    /// <summary>The floor before any register was purged.</summary>
    public static readonly RegisterFloor None;

    /// <summary>The higher ballot and the higher version of the two.</summary>
    public RegisterFloor RaisedTo(RegisterFloor other) =>
        new(other.Ballot > Ballot ? other.Ballot : Ballot, Math.Max(Version, other.Version));
}
