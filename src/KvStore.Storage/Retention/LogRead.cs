namespace KvStore.Storage.Retention;

/// <summary>The part of the commit log that a reader asks for.</summary>
/// <param name="After">The last sequence number that the reader has.</param>
/// <param name="Through">The read ends with the batch that has this number.</param>
/// <param name="MaxBytes">It also ends once it has this size.</param>
/// <param name="ImageOffset">How many bytes the reader has of the image that follows <c>After</c>. Null if it knows neither
/// images nor skips.</param>
internal readonly record struct LogRead(ulong After, ulong Through, int MaxBytes, long? ImageOffset);
