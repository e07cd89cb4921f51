using KvStore.Core.Objects;

namespace KvStore.Transfer.Loading;

/// <summary>
/// The lifetime of the members in the parts of a collection that have been written. A hash whose fields have all expired is
/// absent like a deleted one, so its leader refuses the next part. That part must then be sent again, as the first.
/// </summary>
/// <param name="LastUntil">The latest expiry, in Unix milliseconds.</param>
internal readonly record struct WrittenMembers(long LastUntil)
{
    /// <summary>Allows for a leader whose clock is ahead.</summary>
    private const long MarginMilliseconds = 5_000;

    public WrittenMembers With(IEnumerable<Member> members) => new(
        members.Select(member => member.ExpiresAt == 0 ? long.MaxValue : member.ExpiresAt).Append(LastUntil).Max());

    public bool MayHaveExpired(long now) => LastUntil <= now + MarginMilliseconds;
}
