using System.Globalization;

namespace KvStore.Core.Identity;

/// <summary>
/// A cluster's identity: 128 random bits generated once by the node that was started with <c>--init</c>. Every ring message
/// carries it, and nodes of other clusters are refused, so two clusters never merge.
/// </summary>
internal readonly record struct ClusterId(ulong High, ulong Low)
{
    /// <summary>The cluster id of a node that has never been admitted.</summary>
    public static readonly ClusterId None;

    /// <summary>Whether this is the absent id.</summary>
    public bool IsNone => High == 0 && Low == 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{High:x16}{Low:x16}");
}
