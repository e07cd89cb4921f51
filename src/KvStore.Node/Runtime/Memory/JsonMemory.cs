using System.Buffers;
using System.Numerics;
using System.Text.Json;

namespace KvStore.Node.Memory;

/// <summary>The memory of a parsed JSON body, which can be many times its size.</summary>
internal static class JsonMemory
{
    /// <summary>A token's row in a document.</summary>
    private const int RowBytes = 12;

    /// <summary>Its row in an array that grows by doubling, and what a request builds from it.</summary>
    public const int TokenBytes = 96;

    private const int MaxPooledBytes = 1 << 20;

    /// <summary>Returns the bytes to charge before a body is parsed; 0 for a small body.</summary>
    public static long BytesOf(ReadOnlySpan<byte> body)
    {
        if (body.Length <= RequestMemory.SmallBytes) return 0;
        var reader = new Utf8JsonReader(body, new JsonReaderOptions { MaxDepth = 256 });
        var tokens = 0L;
        try
        {
            while (reader.Read()) tokens++;
        }
        catch (JsonException)
        {
            // The parser stops here too, and reports the error.
        }
        return tokens * TokenBytes;
    }

    /// <summary>Whether a document should be disposed of. The arrays of a large one are left to the collector.</summary>
    public static bool IsPooled(long parsedBytes) => parsedBytes / TokenBytes * RowBytes <= MaxPooledBytes;

    /// <summary>
    /// Parses a body, and removes the large arrays that the parser has returned to the shared pool. The pool would keep one of
    /// each size for each thread, outside any budget.
    /// </summary>
    public static JsonDocument Parse(ReadOnlyMemory<byte> body, long parsedBytes, Func<ReadOnlyMemory<byte>, JsonDocument> parse)
    {
        var rows = parsedBytes / TokenBytes * RowBytes;
        var kept = 0u;
        try
        {
            var document = parse(body);
            kept = BitOperations.RoundUpToPowerOf2((uint)rows);
            return document;
        }
        finally
        {
            var largest = BitOperations.RoundUpToPowerOf2((uint)Math.Min(Math.Max(body.Length + RowBytes, rows), 1 << 30));
            for (var size = largest; size > MaxPooledBytes; size /= 2)
            {
                // The document still has that array, so renting one would allocate a second.
                if (size != kept) _ = ArrayPool<byte>.Shared.Rent((int)size);
            }
        }
    }
}
