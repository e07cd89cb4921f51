using System.Globalization;
using KvStore.Http.Contracts.Keys;

namespace KvStore.Cli.Demo;

/// <summary>One node's copy of a key, as <c>/v1/explain</c> reports it.</summary>
/// <param name="Versions">The value, or several siblings.</param>
/// <param name="Clock">The entries of the vector clock.</param>
internal sealed record DemoCopy(IReadOnlyList<DemoCopy.Version> Versions, IReadOnlyList<DemoCopy.Dot> Clock)
{
    public static DemoCopy Of(ExplainResponse.Copy copy)
    {
        var versions = copy.Versions.Select(one => new Version(one.Value ?? "", Dot.Parse(one.Dot)));
        var entries = copy.Clock.Trim('{', '}').Split(", ", StringSplitOptions.RemoveEmptyEntries);
        return new DemoCopy([.. versions.OrderBy(one => one.Value, StringComparer.Ordinal)], [.. entries.Select(Dot.Parse)]);
    }

    public bool Holds(IEnumerable<string> values) =>
        Versions.Select(version => version.Value).SequenceEqual(values.Order(StringComparer.Ordinal));

    /// <summary>Returns whether this replica's clock includes every write that the other's does.</summary>
    public bool Covers(DemoCopy other) => other.Clock.All(
        theirs => Clock.Any(own => own.Incarnation == theirs.Incarnation && own.Counter >= theirs.Counter));

    public override string ToString() =>
        Versions.Count == 0 ? "no value" : string.Join(" and ", Versions.Select(version => version.Value));

    /// <summary>A value, and the id of the write that made it.</summary>
    internal sealed record Version(string Value, Dot Dot);

    /// <param name="Incarnation">The first digits of a node's id, a slash, and the number of the incarnation.</param>
    /// <param name="Counter">The number of the write in that incarnation.</param>
    internal sealed record Dot(string Incarnation, ulong Counter)
    {
        public string NodeIdPrefix => Incarnation.Split('/')[0];

        public static Dot Parse(string text)
        {
            var parts = text.Split(':');
            return new Dot(parts[0], ulong.Parse(parts[1], CultureInfo.InvariantCulture));
        }
    }
}
