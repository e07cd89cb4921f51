namespace KvStore.Storage.Retention;

/// <summary>Receives what a <see cref="LogFeed"/> reads, in order. Bytes are valid only during the call.</summary>
internal interface ILogSink
{
    /// <summary>A skip has no operations. The parts of an ingested table have the count 0.</summary>
    void OnBatch(ulong first, ulong count, ReadOnlySpan<byte> operations);

    /// <summary>The parts of an image directly precede the record of its replace, which begins at <c>first</c>.</summary>
    void OnImagePart(ulong first, ImagePart part);
}
