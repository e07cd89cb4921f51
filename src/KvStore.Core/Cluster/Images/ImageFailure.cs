namespace KvStore.Core.Images;

/// <summary>Why an image has not arrived. The receiver's data is unchanged in every case.</summary>
internal enum ImageFailure : byte
{
    /// <summary>The source has too little data for an image to be worthwhile.</summary>
    TooSmall,

    /// <summary>The source cannot export the partition now, or has restarted.</summary>
    NotReady,

    /// <summary>A checksum is wrong. The source checks its files, and heals those that are damaged.</summary>
    Damaged,

    /// <summary>The receiver cannot write the files.</summary>
    NoSpace,

    TimedOut,
}
