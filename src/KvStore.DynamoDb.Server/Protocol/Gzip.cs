using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;
using KvStore.DynamoDb.Tables;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.Node.Memory;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Protocol;

/// <summary>The content coding of requests and replies. A signature and a reply's checksum cover the compressed bytes.</summary>
internal static class Gzip
{
    public const string Name = "gzip";

    /// <summary>A smaller reply is not worth compressing.</summary>
    public const int MinReplyBytes = 4096;

    private const int TrailerBytes = 8;

    public static bool Encodes(HttpRequest request) =>
        request.Headers.ContentEncoding.ToString().Equals(Name, StringComparison.OrdinalIgnoreCase);

    public static bool IsAccepted(HttpRequest request) =>
        request.Headers.AcceptEncoding.Count > 0 && request.GetTypedHeaders().AcceptEncoding
            .Any(coding => coding.Value.Equals(Name, StringComparison.OrdinalIgnoreCase) && coding.Quality != 0);

    /// <summary>Decompresses a body, which then has the size limit and the memory charges of an uncompressed one.</summary>
    public static async Task<ReadOnlyMemory<byte>> Decode(ReadOnlyMemory<byte> body, RequestMemory.Share share, TimeProvider time)
    {
        using var source = new GZipStream(new MemoryStream(body.ToArray()), CompressionMode.Decompress);
        var buffer = Array.Empty<byte>();
        var length = 0;
        while (length == buffer.Length)
        {
            if (length > ApiLimits.RequestBytes) throw ProtocolErrors.TooLarge();
            var next = Math.Clamp(2 * length, RequestMemory.SmallBytes, ApiLimits.RequestBytes + 1);
            if (!await share.TakeSoon(0, input: next, time)) throw ProtocolErrors.OutOfMemory();
            Array.Resize(ref buffer, next);
            length += Fill(source, buffer.AsSpan(length));
        }
        if (!HasTrailer(body.Span, buffer.AsSpan(0, length))) throw Damaged();
        if (length > RequestMemory.SmallBytes && !await share.TakeSoon((long)RequestMemory.CopiesOfWrite * length, 0, time))
            throw ProtocolErrors.OutOfMemory();
        return buffer.AsMemory(0, length);
    }

    /// <summary>Returns the compressed chunks. It releases each of <paramref name="rest"/> as soon as it has read it.</summary>
    public static List<byte[]> Encode(ReadOnlySpan<byte> first, List<byte[]> rest)
    {
        var chunks = new List<byte[]>();
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(first);
            for (var i = 0; i < rest.Count; i++)
            {
                if (output.Length > 0) chunks.Add(output.ToArray());
                output.SetLength(0);
                gzip.Write(rest[i]);
                rest[i] = [];
            }
        }
        chunks.Add(output.ToArray());
        return chunks;
    }

    private static int Fill(GZipStream source, Span<byte> buffer)
    {
        try
        {
            return source.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        }
        catch (InvalidDataException)
        {
            throw Damaged();
        }
    }

    /// <summary><see cref="GZipStream"/> accepts a truncated body, so the checksum of its last member is verified here.</summary>
    private static bool HasTrailer(ReadOnlySpan<byte> body, ReadOnlySpan<byte> decoded)
    {
        if (body.Length <= TrailerBytes) return false;
        var size = BinaryPrimitives.ReadInt32LittleEndian(body[^sizeof(int)..]);
        if (size < 0 || size > decoded.Length) return false;
        return BinaryPrimitives.ReadUInt32LittleEndian(body[^TrailerBytes..]) == Crc32.HashToUInt32(decoded[^size..]);
    }

    private static TableException Damaged() => TableException.Serialization(
        "The request's body is not valid gzip. Nothing was changed. Compress it, or omit Content-Encoding.");
}
