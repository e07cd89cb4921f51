using System.Globalization;
using System.IO.Hashing;
using System.Text.Json;
using KvStore.DynamoDb.Tables.Replies;
using KvStore.DynamoDb.Tables.Values;
using KvStore.Node.TableApi;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Protocol;

/// <summary>Encodes replies. A body is complete before it is sent, because its checksum is a header.</summary>
internal static class ReplyWriter
{
    public const string ContentType = "application/x-amz-json-1.0";

    /// <summary>Returns the body, which must be written before this thread encodes another.</summary>
    /// <exception cref="Tables.Errors.TableException">The node has no memory for it.</exception>
    public static ReplyBody Encode(ApiReply reply, CallMemory memory, bool isRead)
    {
        var body = new ReplyBody(memory, isRead);
        using (var json = new Utf8JsonWriter(body, ItemJson.WriterOptions))
        {
            json.WriteStartObject();
            reply.WriteMembers(json);
            json.WriteEndObject();
        }
        body.Complete();
        return body;
    }

    /// <summary>Sets the headers and copies the first chunk. The caller flushes it, and sends the rest.</summary>
    public static void Write(HttpResponse response, int status, ReplyBody body)
    {
        if (body.Rest is not { } rest)
        {
            Write(response, status, body.First);
            return;
        }
        var checksum = new Crc32();
        checksum.Append(body.First);
        foreach (var chunk in rest) checksum.Append(chunk);
        var length = body.First.Length + rest.Sum(chunk => (long)chunk.Length);
        SetHeaders(response, status, ContentType, length, checksum.GetCurrentHashAsUInt32());
        Copy(response, body.First);
    }

    /// <summary>Sets the headers and copies the body. The caller flushes it.</summary>
    public static void Write(HttpResponse response, int status, ReadOnlySpan<byte> body, string contentType = ContentType)
    {
        SetHeaders(response, status, contentType, body.Length, Crc32.HashToUInt32(body));
        Copy(response, body);
    }

    /// <summary>Without a size, Kestrel returns an empty buffer for a connection that has no memory pool of its own.</summary>
    private static void Copy(HttpResponse response, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(response.BodyWriter.GetSpan(Math.Max(bytes.Length, 1)));
        response.BodyWriter.Advance(bytes.Length);
    }

    private static void SetHeaders(HttpResponse response, int status, string contentType, long length, uint checksum)
    {
        response.StatusCode = status;
        response.ContentType = contentType;
        response.ContentLength = length;
        response.Headers["x-amzn-RequestId"] = response.HttpContext.TraceIdentifier;
        response.Headers["x-amz-crc32"] = checksum.ToString(CultureInfo.InvariantCulture);
    }
}
