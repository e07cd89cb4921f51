namespace KvStore.Core.Placement;

/// <summary>The part of a partition that an image holds.</summary>
internal enum ImageKind : byte
{
    /// <summary>The data of its replica.</summary>
    Keys,

    /// <summary>The rows of its log.</summary>
    Rows,
}
