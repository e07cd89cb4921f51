using KvStore.Node.Memory;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;
using Microsoft.AspNetCore.Http;

namespace KvStore.Ports.Web;

/// <summary>
/// Reads a request body as a value, regardless of its content type.
/// <para>Invariant: memory is allocated as bytes arrive, so a client that announces a large body and sends nothing holds almost
/// none.</para>
/// </summary>
internal static class ValueBody
{
    /// <summary>The problem code for a value over the size limit.</summary>
    public const string TooLarge = "TOOLARGE";

    private const int FirstBytes = 16 * 1024;

    public static readonly Problem Busy =
        new("BUSY", "this node's memory limit for requests is reached; nothing was done, try again or use another node");

    /// <param name="request">The request.</param>
    /// <param name="most">The maximum size of the value in bytes.</param>
    /// <param name="share">This request's share of the memory budget.</param>
    /// <param name="callerDecodes">Whether the caller supports the request's Content-Encoding.</param>
    public static async Task<Outcome<ReadOnlyMemory<byte>>> Read(
        HttpRequest request, int most, RequestMemory.Share share, bool callerDecodes = false)
    {
        if (request.Headers.ContentRange.Count > 0)
            return Problem.Wrong("Content-Range is not supported: a value can only be written as a whole. Nothing was changed.");
        if (!callerDecodes && request.Headers.ContentEncoding.ToString() is { Length: > 0 } coding
            && !coding.Equals("identity", StringComparison.OrdinalIgnoreCase))
            return Problem.Wrong(
                $"Content-Encoding {coding} is not supported, because it is not stored with the value. Nothing was changed. "
                + "Send the value unencoded, or omit the header to store the encoded bytes, which readers must then decode.");
        if (request.ContentLength > most) return Refuse($"the value has {request.ContentLength} bytes", most);
        // One extra byte detects an oversized body that has no Content-Length.
        var last = (int)(request.ContentLength ?? most) + 1;
        var buffer = Array.Empty<byte>();
        var length = 0;
        var time = ListenerRuntime.Machine.Time;
        while (true)
        {
            if (length == buffer.Length)
            {
                var next = Math.Min(Math.Max(FirstBytes, 2 * buffer.Length), last);
                if (!await share.TakeSoon(0, input: next, time)) return Busy;
                Array.Resize(ref buffer, next);
            }
            var read = length < FirstBytes
                ? await request.Body.ReadAsync(buffer.AsMemory(length), request.HttpContext.RequestAborted)
                : await ReadUnlessStalled(request, buffer.AsMemory(length), share);
            if (read == 0) break;
            length += read;
            if (length > most) return Refuse("the value is too large", most);
        }
        if (length > RequestMemory.SmallBytes && !await share.TakeSoon((long)RequestMemory.CopiesOfWrite * length, 0, time))
            return Busy;
        return new ReadOnlyMemory<byte>(buffer, 0, length);
    }

    private static async Task<int> ReadUnlessStalled(HttpRequest request, Memory<byte> buffer, RequestMemory.Share share)
    {
        var reading = request.Body.ReadAsync(buffer, request.HttpContext.RequestAborted).AsTask();
        await share.AwaitClient(reading, request.HttpContext);
        return await reading;
    }

    private static Problem Refuse(string what, int most) =>
        new(TooLarge, $"{what}, and the limit is {most} (kv-store.limits.value-bytes); nothing was changed");
}
