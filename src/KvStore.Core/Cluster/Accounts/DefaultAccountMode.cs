namespace KvStore.Core.Accounts;

/// <summary>How one node treats the account <c>default</c>.</summary>
internal enum DefaultAccountMode : byte
{
    /// <summary>As the catalogue defines it.</summary>
    Auto,

    /// <summary>Disabled.</summary>
    Off,

    /// <summary>
    /// As if it had never been altered, so that an operator who has lost every admin password can set a new one.
    /// </summary>
    On,
}
