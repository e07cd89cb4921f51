using System.Buffers;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Transfer.Formats;

/// <summary>
/// Serializes rows as an RDB file. A key is written when its last row is known. Of its siblings, the latest is written, which
/// is the value that Redis clients read.
/// </summary>
internal sealed class RdbRowWriter : IRowWriter, IDisposable
{
    private readonly RdbWriter _rdb = new(TemporaryFile.Create);
    private FileRow? _held;

    /// <summary>The number of keys whose earlier siblings were left out.</summary>
    public long KeysWithSiblings { get; private set; }

    /// <summary>Whether a key with siblings stops the export.</summary>
    public bool RefusesSiblings { get; init; }

    /// <summary>The function libraries, which are written with the header.</summary>
    public IReadOnlyCollection<FunctionLibrary> Libraries { get; set; } = [];

    public ulong Checksum
    {
        get => _rdb.Checksum;
        set => _rdb.Checksum = value;
    }

    public void WriteHeader(IBufferWriter<byte> output) => output.Write(_rdb.Begin(Libraries).Span);

    public void Write(IBufferWriter<byte> output, FileRow row)
    {
        if (row.Sibling <= 1) EndKey(output);
        if (row is { Type: ObjectType.Bytes, Sibling: 2 })
        {
            if (RefusesSiblings)
                throw new TransferAbortedException(
                    $"The key {row.Key} of bucket {row.Bucket} has siblings, and an RDB file holds one value for each key. "
                    + "Add --latest-sibling to write only the latest, which is the value that Redis clients read.");
            KeysWithSiblings++;
        }
        _rdb.Add(row.Type, row.Members);
        _held = row;
    }

    public void EndKey(IBufferWriter<byte> output)
    {
        if (_held is not { } row) return;
        _held = null;
        var database = FileRow.DatabaseOf(row.Bucket ?? BucketName.Default) ?? 0;
        foreach (var chunk in _rdb.Write(database, row.Key.Memory, row.Type, row.Value, row.ExpiresAt)) output.Write(chunk.Span);
    }

    public void WriteEnd(IBufferWriter<byte> output, bool hasRows)
    {
        EndKey(output);
        output.Write(_rdb.End().Span);
    }

    public void Dispose() => _rdb.Dispose();
}
