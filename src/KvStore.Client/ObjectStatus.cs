namespace KvStore.Client;

/// <summary>What became of a call on a hash, list, set or sorted set.</summary>
public enum ObjectStatus
{
    /// <summary>It took effect once, and the result has its answer.</summary>
    Done = 0,

    /// <summary>It surely did not take effect, and never will; of a read: nothing is known.</summary>
    NotDone = 1,

    /// <summary>The change may have taken effect, once, or may still. Read the key to find out.</summary>
    Unknown = 2,

    /// <summary>The key holds another type. Nothing was changed.</summary>
    WrongType = 3,
}
