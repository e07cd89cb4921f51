using System.Buffers;
using System.Globalization;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Reads a snapshot of Redis or Valkey in one pass: <c>header | record... | end | CRC (8 bytes)</c>. The checksum is verified
/// after the last key.
/// <para>One owner; not thread-safe.</para>
/// </summary>
/// <param name="read">Fills a buffer with the next bytes of the file.</param>
/// <param name="length">The size of the file.</param>
internal sealed class RdbFile(Action<Memory<byte>> read, long length)
{
    public const string LibrariesNote = "Libraries of functions are not imported. Load them with FUNCTION LOAD.";

    public const string AppendOnlyBaseNote =
        "This is the base of an append-only file. It lacks the changes since the last rewrite.";

    public const string KeyDbExpiriesNote =
        "The expiries that KeyDB's EXPIREMEMBER has given to members are not imported. Set those of fields with HEXPIRE.";

    public const int HeaderBytes = 9;

    private const int FirstVersionWithChecksum = 5;

    /// <summary>The number of hexadecimal digits that end a streamed snapshot. <c>redis-cli --rdb -</c> passes them on.</summary>
    private const int StreamEndBytes = 40;

    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    private readonly PayloadReader _reader = new(read, length);

    /// <summary>The records other than keys. They count down from 255, and the types of values count up from 0.</summary>
    internal enum Opcode : byte
    {
        Lowest = 128,
        KeyMetadataOrSlotImport = 243,
        SlotSizes = 244,
        Functions = 245,
        ModuleData = 247,
        IdleTime = 248,
        Frequency = 249,
        Property = 250,
        DatabaseSizes = 251,
        ExpiryInMilliseconds = 252,
        ExpiryInSeconds = 253,
        Database = 254,
        End = 255,
    }

    /// <summary>The number of bytes consumed.</summary>
    public long Position => length - _reader.Left;

    /// <summary>Returns the format version of a file that begins with these bytes, or null if it is no RDB file.</summary>
    public static int? VersionOf(ReadOnlySpan<byte> start)
    {
        var magic = start.StartsWith("REDIS"u8) ? 5 : start.StartsWith("VALKEY"u8) ? 6 : 0;
        return magic > 0 && start.Length >= HeaderBytes
            && int.TryParse(start[magic..HeaderBytes], NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : null;
    }

    /// <summary>Enumerates the keys. Can be called only once.</summary>
    /// <param name="note">Receives notices about the file, such as content that is not imported.</param>
    /// <exception cref="RdbFormatException">The file is damaged, incomplete, or has a record of unknown layout.</exception>
    public IEnumerable<RdbEntry> Entries(Action<string> note)
    {
        var version = VersionOf(_reader.Take(HeaderBytes).Span) ?? throw PayloadReader.Damaged();
        var database = 0;
        var expiresAt = 0L;
        while (true)
        {
            var code = (Opcode)_reader.Byte();
            if (code == Opcode.End) break;
            if (code == Opcode.Database) database = ReadDatabase();
            else if (code == Opcode.ExpiryInMilliseconds) expiresAt = Math.Max(1, _reader.Number(sizeof(long)));
            else if (code == Opcode.ExpiryInSeconds) expiresAt = Math.Max(1, 1000 * _reader.Number(sizeof(int)));
            else if (code >= Opcode.Lowest && (code != Opcode.KeyMetadataOrSlotImport || version >= RdbValue.FirstValkeyVersion))
                Skip(code, version, note);
            else
            {
                var offset = Position - 1;
                if (code == Opcode.KeyMetadataOrSlotImport) note("The metadata that modules attach to keys is not imported.");
                var type = RdbValue.ReadType(_reader, (byte)code, version);
                var key = _reader.Text();
                var value = new RdbValue(_reader, type);
                if (!value.IsSkippable)
                    throw Unknown(
                        $"The key {KeyNames.Quote(key.Span)} of database {database} has RDB type {(byte)type}", version);
                yield return new RdbEntry(offset, database, key, expiresAt, value);
                value.SkipRest();
                expiresAt = 0;
            }
        }
        Finish(version, note);
    }

    private static RdbFormatException Unknown(string what, int version) => new(
        $"{what}, which this release can neither read nor skip (format version {version}). "
        + "Unless the file is damaged, copy the keys with MIGRATE.");

    private int ReadDatabase()
    {
        var number = _reader.Length();
        return number <= int.MaxValue ? (int)number : throw PayloadReader.Damaged();
    }

    private void Skip(Opcode code, int version, Action<string> note)
    {
        switch (code)
        {
            case Opcode.IdleTime or Opcode.DatabaseSizes or Opcode.SlotSizes:
                UnsupportedValues.SkipNumbers(_reader, code switch { Opcode.IdleTime => 1, Opcode.DatabaseSizes => 2, _ => 3 });
                break;
            case Opcode.Frequency:
                _reader.Byte();
                break;
            case Opcode.Property:
                var name = _reader.Text();
                var value = _reader.Text();
                if (name.Span.SequenceEqual("aof-base"u8) && value.Span.SequenceEqual("1"u8)) note(AppendOnlyBaseNote);
                if (name.Span.SequenceEqual("keydb-subexpire-when"u8)) note(KeyDbExpiriesNote);
                break;
            case Opcode.Functions:
                _reader.Text();
                note(LibrariesNote);
                break;
            case Opcode.ModuleData:
                note($"The data of the module '{UnsupportedValues.ModuleName(_reader.Unsigned())}' is not imported.");
                UnsupportedValues.SkipModuleData(_reader);
                break;
            case Opcode.KeyMetadataOrSlotImport:
                throw new RdbFormatException(
                    "The file was saved during a slot migration, and has only some keys of those slots. "
                    + "Save it again afterwards.");
            default:
                throw Unknown($"There is a record of type {(byte)code}", version);
        }
    }

    private void Finish(int version, Action<string> note)
    {
        var computed = _reader.Checksum;
        var stored = version < FirstVersionWithChecksum ? 0 : (ulong)_reader.Number(sizeof(ulong));
        if (stored == 0) note("The file was saved without a checksum, so damage can go unnoticed.");
        else if (stored != computed)
            throw new RdbFormatException("The checksum is wrong, so the file is damaged. Copy it again, or save a new one.");
        if (!_reader.IsAtEnd
            && (_reader.Left != StreamEndBytes || _reader.Take(StreamEndBytes).Span.ContainsAnyExcept(HexDigits)))
            throw new RdbFormatException(
                "More data follows the snapshot, as in an append-only file. Import a file that SAVE has written.");
    }
}

/// <summary>One key of an <see cref="RdbFile"/>.</summary>
/// <param name="Offset">The entry's offset in the file.</param>
/// <param name="Database">The number of its database.</param>
/// <param name="Key">The key, which may be empty or longer than KvStore allows.</param>
/// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
/// <param name="Value">The value, readable until the next entry is requested.</param>
internal sealed record RdbEntry(long Offset, int Database, ReadOnlyMemory<byte> Key, long ExpiresAt, RdbValue Value);
