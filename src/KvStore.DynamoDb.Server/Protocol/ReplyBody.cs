using System.Buffers;
using KvStore.Node.TableApi;
using Microsoft.AspNetCore.Http;

namespace KvStore.DynamoDb.Server.Protocol;

/// <summary>
/// An encoded reply, in chunks that are charged before they are allocated. The first is small, and belongs to the thread: it is
/// valid until the thread encodes another reply. Used for one request.
/// </summary>
/// <param name="memory">The request's memory.</param>
/// <param name="isRead">Whether the reply may be withheld.</param>
internal sealed class ReplyBody(CallMemory memory, bool isRead) : IBufferWriter<byte>
{
    /// <summary>Smaller than a large object of the heap.</summary>
    public const int ChunkBytes = 64 * 1024;

    [ThreadStatic]
    private static byte[]? _threadBuffer;

    private readonly byte[] _first = _threadBuffer ??= new byte[ChunkBytes];
    private byte[] _scratch = [];
    private int _firstLength;

    public ReadOnlySpan<byte> First => _first.AsSpan(0, _firstLength);

    /// <summary>The chunks after the first; null if there are none.</summary>
    public List<byte[]>? Rest { get; private set; }

    public void Advance(int count)
    {
        if (Rest is null) _firstLength += count;
        else
        {
            memory.AddReply(count, isRead);
            for (var at = 0; at < count; at += ChunkBytes) Rest.Add(_scratch[at..Math.Min(count, at + ChunkBytes)]);
        }
    }

    /// <summary>The JSON writer asks for more than it writes, so later chunks are copies of the exact size.</summary>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (Rest is null && Math.Max(sizeHint, 1) <= ChunkBytes - _firstLength) return _first.AsMemory(_firstLength);
        Rest ??= [];
        if (_scratch.Length < Math.Max(sizeHint, 1))
        {
            Complete();
            _scratch = ArrayPool<byte>.Shared.Rent(Math.Max(sizeHint, ChunkBytes));
        }
        return _scratch;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Compresses a complete body in the memory that it has, if the client accepts that.</summary>
    public void CompressFor(HttpContext context)
    {
        if ((Rest is null && _firstLength < Gzip.MinReplyBytes) || !Gzip.IsAccepted(context.Request)) return;
        Rest = Gzip.Encode(First, Rest ?? []);
        _firstLength = 0;
        context.Response.Headers.ContentEncoding = Gzip.Name;
    }

    public void Complete()
    {
        if (_scratch.Length is > 0 and <= 8 * ChunkBytes) ArrayPool<byte>.Shared.Return(_scratch);
        _scratch = [];
    }
}
