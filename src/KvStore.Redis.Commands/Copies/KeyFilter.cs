using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Copies;

/// <summary>The keys that a script's KEYS or SCAN asks for. Immutable.</summary>
/// <param name="pattern">The pattern to match.</param>
/// <param name="only">The type to match; null for all types.</param>
/// <param name="rights">The caller's rights; null if it has all.</param>
internal sealed class KeyFilter(ReadOnlyMemory<byte> pattern, ObjectType? only, Rights? rights)
{
    public ReadOnlyMemory<byte> Pattern => pattern;

    public ObjectType? Only => only;

    /// <summary>Whether a name matches the pattern, and the caller may read it.</summary>
    public bool Matches(ReadOnlySpan<byte> key) =>
        GlobPattern.Matches(pattern.Span, key) && rights?.Allows(Access.ToKey(Role.Read, BucketName.Default, key)) != false;

    /// <summary>Rights are not compared, because all filters of a command have the same.</summary>
    public bool IsSameAs(KeyFilter other) => only == other.Only && pattern.Span.SequenceEqual(other.Pattern.Span);
}
