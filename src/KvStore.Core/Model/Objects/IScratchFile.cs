namespace KvStore.Core.Objects;

/// <summary>Temporary space for an object that is too large for memory. Disposing it frees the space.</summary>
internal interface IScratchFile : IDisposable
{
    /// <summary>Appends bytes, and returns their offset.</summary>
    long Append(ReadOnlySpan<byte> bytes);

    byte[] Read(long offset, int length);
}
