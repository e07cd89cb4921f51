namespace KvStore.Core.Images;

/// <summary>What an <see cref="ImageFetch"/> asks its actor to do, in order.</summary>
internal abstract record FetchEffect
{
    private FetchEffect()
    {
    }

    /// <summary>Sends a message to the source.</summary>
    public sealed record Send(ImageMessage Message) : FetchEffect;

    /// <summary>Writes the next bytes of the image.</summary>
    public sealed record Append(ReadOnlyMemory<byte> Bytes) : FetchEffect;

    /// <summary>All bytes have been appended. Makes them durable, and calls <see cref="ImageFetch.End"/>.</summary>
    public sealed record Finish : FetchEffect;

    /// <summary>Discards what was appended, and calls <see cref="ImageFetch.End"/>.</summary>
    public sealed record Fail(ImageFailure Failure) : FetchEffect;
}
