namespace KvStore.Commands.Calls;

/// <summary>How the members of a <see cref="MemberPage"/> are counted. The names are the words of <c>KV.MEMBERS</c>.</summary>
public enum PageOrder
{
    /// <summary>By name, and a list from its first element on.</summary>
    Stored,

    /// <summary>A sorted set from its lowest score on.</summary>
    Lowest,

    /// <summary>A sorted set from its highest score on.</summary>
    Highest,
}
