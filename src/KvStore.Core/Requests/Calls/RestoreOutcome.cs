namespace KvStore.Core.Calls;

/// <summary>
/// The outcome for one key of a <see cref="RestoreBatch"/>. The batch's reply contains one such byte per key.
/// </summary>
internal enum RestoreOutcome : byte
{
    /// <summary>The backup has no visible value: it has expired, or the key is a deleted strong key.</summary>
    Gone = 0,

    /// <summary>The key has the backup's values. Previously it had none, or those of an earlier attempt.</summary>
    Restored = 1,

    /// <summary>The backup's values replaced the existing value.</summary>
    Replaced = 2,

    /// <summary>The key's existing value was kept.</summary>
    Kept = 3,
}
