using System.Runtime.CompilerServices;

namespace KvStore.Client;

/// <summary>The default implementation of a member that was added to a released interface.</summary>
internal static class NotImplementedMember
{
    public static NotSupportedException Of(object implementation, [CallerMemberName] string member = "") =>
        new($"{implementation.GetType().Name} does not implement {member}.");
}
