using System.Buffers;
using KvStore.Cli.Output;
using KvStore.Transfer;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer;

/// <summary>
/// Writes an export to stdout. One row is held back so that the last row can be marked. The header is not flushed before the
/// first row.
/// </summary>
internal sealed class ExportStream : IExportOutput
{
    private const int FlushBytes = 64 * 1024;

    private readonly OutputBuffer _buffer;
    private readonly Stream _output;
    private readonly IRowWriter _writer;
    private FileRow? _held;

    public ExportStream(Stream output, IRowWriter writer)
    {
        _output = output;
        _writer = writer;
        _buffer = new OutputBuffer(FlushBytes, Send);
        writer.WriteHeader(_buffer);
    }

    public ExportPosition Start => default;

    public void Write(FileRow row)
    {
        if (_held is not null) _writer.Write(_buffer, _held);
        _held = _held is null ? row with { Mark = StreamMark.First } : row;
    }

    public void WriteBytes(ReadOnlySpan<byte> bytes) => _buffer.Write(bytes);

    public void Reach(ExportPosition place)
    {
        // A stream cannot be resumed.
    }

    public void Finish(ExportPosition end)
    {
        if (_held is not null) _writer.Write(_buffer, _held with { Mark = _held.Mark | StreamMark.Last });
        _writer.WriteEnd(_buffer, hasRows: _held is not null || end.Rows > 0);
        _buffer.Flush();
    }

    public void Dispose() => _output.Dispose();

    private void Send(ReadOnlyMemory<byte> bytes)
    {
        _output.Write(bytes.Span);

        // The write has also returned if the reader has left meanwhile.
        OutputReader.Require();
    }
}
