using System.Buffers;
using System.Globalization;
using System.IO.Hashing;
using System.Text.Json;
using KvStore.Tables.Values;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Protocol;

/// <summary>Encodes replies. A body is complete before it is sent, because its checksum is a header.</summary>
internal static class ReplyWriter
{
    public const string ContentType = "application/x-amz-json-1.0";

    private const int MaxKeptBytes = 256 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    /// <summary>Returns the body, which is valid until this thread's next call.</summary>
    public static ReadOnlySpan<byte> Encode(Reply reply)
    {
        var buffer = _buffer ?? new ArrayBufferWriter<byte>();
        buffer.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(buffer, ItemJson.WriterOptions))
        {
            json.WriteStartObject();
            reply.WriteMembers(json);
            json.WriteEndObject();
        }
        _buffer = buffer.Capacity <= MaxKeptBytes ? buffer : null;
        return buffer.WrittenSpan;
    }

    /// <summary>Sets the headers and copies the body. The caller flushes it.</summary>
    public static void Write(HttpResponse response, int status, ReadOnlySpan<byte> body, string contentType = ContentType)
    {
        (response.StatusCode, response.ContentType, response.ContentLength) = (status, contentType, body.Length);
        response.Headers["x-amzn-RequestId"] = response.HttpContext.TraceIdentifier;
        response.Headers["x-amz-crc32"] = Crc32.HashToUInt32(body).ToString(CultureInfo.InvariantCulture);
        response.BodyWriter.Write(body);
    }
}
