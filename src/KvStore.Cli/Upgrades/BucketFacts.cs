using KvStore.Core.Coordination;

namespace KvStore.Cli.Upgrades;

/// <summary>What the requests of a bucket need.</summary>
internal sealed record BucketFacts(string Name, bool IsStrong, Quorum Quorum)
{
    /// <summary>Whether every key is still read and written while one of so many members is away. A stand-in counts only beside an owner.</summary>
    public bool SparesOneOf(int members)
    {
        var quorum = Quorum.Among(members);
        var owners = quorum.N - 1;
        if (IsStrong) return owners > quorum.N / 2;
        var nodes = quorum.Sloppy && members > quorum.N ? quorum.N : owners;
        return owners > 0 && quorum.PR <= owners && quorum.PW <= owners && quorum.R <= nodes && quorum.W <= nodes && quorum.DW <= nodes;
    }
}
