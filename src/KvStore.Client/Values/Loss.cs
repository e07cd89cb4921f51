using System.Diagnostics.CodeAnalysis;

namespace KvStore.Client.Values;

/// <summary>A part of a value that a read would not return.</summary>
/// <param name="Member">The member, as TYPE.MEMBER, or the type of the whole value.</param>
/// <param name="Reason">The rest of a sentence whose subject is the member.</param>
/// <param name="Remedy">What to change, as the start of a sentence.</param>
internal sealed record Loss(string Member, string Reason, string Remedy)
{
    [DoesNotReturn]
    public void Throw(Type stored) => throw new NotSupportedException(
        $"{TypeNames.Of(stored)} cannot be stored as JSON, because {Member} {Reason}. Nothing was written. {Remedy}, "
        + "mark a member that need not be stored with [JsonIgnore], or use your own IValueSerializer.");
}
