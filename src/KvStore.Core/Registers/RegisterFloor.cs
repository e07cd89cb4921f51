namespace KvStore.Core.Registers;

/// <summary>All that an acceptor keeps of the registers that it has forgotten in a partition. A register that it does not have begins above it.</summary>
/// <param name="Ballot">The highest that one of them had promised: a late message brings none of them back.</param>
/// <param name="Version">The highest that one of them had: no version of a key comes twice.</param>
public readonly record struct RegisterFloor(Ballot Ballot, ulong Version)
{
    /// <summary>Nothing was forgotten.</summary>
    public static readonly RegisterFloor None;

    /// <summary>The higher ballot and the higher version of the two.</summary>
    public RegisterFloor RaisedTo(RegisterFloor other) => new(other.Ballot > Ballot ? other.Ballot : Ballot, Math.Max(Version, other.Version));
}
