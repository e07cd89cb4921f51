using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Writes an RDB file in one pass, as chunks that are each valid until the next is requested. The members of one object are
/// collected first, because their number precedes them. One owner; not thread-safe.
/// </summary>
/// <param name="createFile">Creates the temporary file of a <see cref="MemberSpool"/>.</param>
internal sealed class RdbWriter(Func<IScratchFile> createFile) : IDisposable
{
    private readonly PayloadWriter _output = new();
    private MemberSpool _members = new(createFile);
    private StreamSpool? _stream;
    private int _database = -1;

    /// <summary>The checksum of the chunks so far. Set it to continue a file.</summary>
    public ulong Checksum
    {
        get => _output.Checksum;
        set => _output.Checksum = value;
    }

    /// <summary>
    /// Returns the header, with the version of Redis 7.0. It is written before any key is known, and a server refuses a higher
    /// version than its own. Redis 7.4 and later accept a hash with expiries of fields under this version too.
    /// </summary>
    /// <param name="libraries">The function libraries, which precede the keys.</param>
    public ReadOnlyMemory<byte> Begin(IEnumerable<FunctionLibrary>? libraries = null)
    {
        _output.Raw("REDIS0010"u8);
        foreach (var library in libraries ?? [])
        {
            _output.Raw((byte)RdbFile.Opcode.Functions);
            _output.Text(library.Source.Span);
        }
        return _output.TakeChunk();
    }

    /// <summary>Adds members of the object that the next call of <see cref="Write"/> writes.</summary>
    public void Add(ObjectType type, IEnumerable<Member> members)
    {
        foreach (var member in members)
        {
            if (type == ObjectType.Stream) (_stream ??= new StreamSpool(_members)).Add(member);
            else _members.Add(member);
        }
    }

    /// <summary>Writes a key: a string, or the members that were added. An object without any is left out.</summary>
    /// <param name="database">The number of its database.</param>
    /// <param name="key">The key, which must not occur twice in a database.</param>
    /// <param name="type">Its type.</param>
    /// <param name="value">The value of a string.</param>
    /// <param name="expiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
    public IEnumerable<ReadOnlyMemory<byte>> Write(
        int database, ReadOnlyMemory<byte> key, ObjectType type, ReadOnlyMemory<byte> value, long expiresAt)
    {
        if (EncodingOf(type, value) is not { } encoding)
        {
            Reset();
            yield break;
        }
        if (database != _database)
        {
            _output.Raw((byte)RdbFile.Opcode.Database);
            _output.Length(_database = database);
        }
        if (expiresAt != 0)
        {
            _output.Raw((byte)RdbFile.Opcode.ExpiryInMilliseconds);
            _output.Number(expiresAt);
        }
        _output.Raw((byte)encoding.Type);
        _output.Text(key.Span);
        foreach (var chunk in encoding.Write(_output)) yield return chunk;
        Reset();
        yield return _output.TakeChunk();
    }

    /// <summary>Returns the members that were added as a payload for RESTORE, which is empty if the object is.</summary>
    public ReadOnlyMemory<byte> Dump(ObjectType type)
    {
        var payload = EncodingOf(type, value: default) is { } encoding ? Payload.Write(encoding) : default;
        Reset();
        return payload;
    }

    public ReadOnlyMemory<byte> End()
    {
        _output.Raw((byte)RdbFile.Opcode.End);
        return _output.TakeLastChunk();
    }

    public void Dispose() => _members.Dispose();

    private RdbEncoding? EncodingOf(ObjectType type, ReadOnlyMemory<byte> value)
    {
        if (type == ObjectType.Bytes) return RdbEncoding.OfString(value);
        if (_stream is not null) return RdbEncoding.Of(_stream.ToContent(), RdbType.Stream2);

        // Redis refuses an array that a merge has left with only its cursor.
        var isEmpty = _members.Count == 0 || (type == ObjectType.Array && _members.From(0).All(ArrayCells.IsCursor));
        return isEmpty ? null : RdbEncoding.Of(type, _members.From(0));
    }

    private void Reset()
    {
        _members.Dispose();
        _members = new MemberSpool(createFile);
        _stream = null;
    }
}
