using System.Buffers;

namespace KvStore.Transfer;

/// <summary>A buffer that passes its bytes on whenever it is full, so that one large key does not make it grow.</summary>
/// <param name="fullBytes">The size at which it is full.</param>
/// <param name="write">Receives the bytes, which are valid until it returns.</param>
internal sealed class OutputBuffer(int fullBytes, Action<ReadOnlyMemory<byte>> write) : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    public Memory<byte> GetMemory(int sizeHint = 0) => _bytes.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _bytes.GetSpan(sizeHint);

    public void Advance(int count)
    {
        _bytes.Advance(count);
        if (_bytes.WrittenCount >= fullBytes) Flush();
    }

    public void Flush()
    {
        write(_bytes.WrittenMemory);
        _bytes.ResetWrittenCount();
    }
}
