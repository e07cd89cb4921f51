namespace KvStore.Core.Placement;

/// <summary>Who adds and removes the members of a ring. The values are part of the wire format.</summary>
internal enum MembershipMode
{
    /// <summary>Manual, until a setting or a command chooses.</summary>
    Unset = 0,
    Manual = 1,
    Automatic = 2,
}
