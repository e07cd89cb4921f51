using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Selects the keys that are in any of the buckets and match any of the patterns. An empty list matches everything.
/// </summary>
internal sealed record KeySelection(IReadOnlyList<string> Buckets, IReadOnlyList<string> Patterns)
{
    private readonly byte[][] _patterns = [.. Patterns.Select(Encoding.UTF8.GetBytes)];

    /// <summary>A pattern that all selected keys match, and that nodes can apply; or none.</summary>
    public Key NodePattern() =>
        _patterns is [{ Length: > 0 and <= StoredRange.MaxPatternBytes } only] ? Key.Create(only) : default;

    public bool Takes(BucketName bucket) => Buckets.Count == 0 || Buckets.Contains(bucket.Value);

    public bool Takes(Key key) => Takes(key.Span);

    public bool Takes(ReadOnlySpan<byte> key)
    {
        foreach (var pattern in _patterns)
        {
            if (GlobPattern.Matches(pattern, key)) return true;
        }
        return _patterns.Length == 0;
    }
}
