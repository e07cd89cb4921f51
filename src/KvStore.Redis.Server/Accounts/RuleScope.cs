namespace KvStore.Redis.Server.Accounts;

/// <summary>What a <see cref="CommandRule"/> requires besides a role.</summary>
internal enum RuleScope : byte
{
    None,

    /// <summary>The selected bucket, and the command's keys if it has any.</summary>
    Keys,

    /// <summary>The command's key, in the bucket of its BUCKET option or else in the selected one.</summary>
    KeyInNamedBucket,

    /// <summary>The bucket that the first argument names.</summary>
    NamedBucket,

    /// <summary>All keys of the selected bucket.</summary>
    WholeBucket,

    /// <summary>All keys of all databases of the connection.</summary>
    AllDatabases,

    /// <summary>All buckets, keys and channels.</summary>
    Everything,

    /// <summary>The channel in the first argument.</summary>
    Channel,

    /// <summary>The channels in all arguments.</summary>
    Channels,

    /// <summary>All channels that the patterns in the arguments match.</summary>
    ChannelPatterns,

    /// <summary>The bucket of the function libraries, if the command returns their source.</summary>
    FunctionSource,
}
