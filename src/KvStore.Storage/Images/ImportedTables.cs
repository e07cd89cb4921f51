using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Tables;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Images;

/// <summary>
/// The files of a <see cref="RangeImport"/>, which it deletes unless the store has taken them. Not thread-safe.
/// <para>Invariant: a file is named as a table only once the commit log has passed its sequence numbers. Recovery takes an
/// unlisted table with higher numbers for a flush whose edit was lost, and refuses to open the store.</para>
/// <para><see cref="ImageInstaller"/> asserts it.</para>
/// </summary>
internal sealed class ImportedTables(StoreContext context, UserKeyRange range)
{
    /// <summary>Leaves half of all numbers for later writes.</summary>
    private static readonly SequenceNumber MaxSequence = new(SequenceNumber.Max.Value / 2);

    private readonly Dictionary<FileNumber, string> _names = [];
    private readonly List<(int Level, TableInfo Table)> _tables = [];

    internal UserKeyRange Range => range;

    /// <summary>The complete tables, with their levels in the source.</summary>
    internal IReadOnlyList<(int Level, TableInfo Table)> Tables => _tables;

    internal SequenceNumber LargestSequence => _tables.Select(one => one.Table.LargestSequence).DefaultIfEmpty().Max();

    internal IWritableFile Create(FileNumber number)
    {
        IWritableFile file = context.Files.Create(context.PathOf(FileNames.Temporary(number)));
        _names[number] = FileNames.Temporary(number);
        return file;
    }

    /// <summary>Reads the metadata of a complete file.</summary>
    /// <exception cref="InvalidDataException">The table does not belong into an image of the range.</exception>
    internal void Add(int level, FileNumber number)
    {
        using var file = new TableFile(context.Files.OpenRead(context.PathOf(_names[number])), number, cache: null);
        TableFooter footer = TableMetadata.ReadFooter(file);
        TableInfo table = TableMetadata.ReadProperties(file, footer).ToInfo(number, file.Length);
        table.KnownRanges = footer.RangeTombstones.IsNone ? [] : TableMetadata.ReadRanges(file, footer.RangeTombstones);

        // Its entries or tombstones would hide other keys of this store.
        if (!range.Contains(table) || InternalKey.Compare(table.Smallest, table.Largest) > 0)
            throw new InvalidDataException("a table has keys outside the range");
        if (table.LargestSequence > MaxSequence)
            throw new InvalidDataException($"a table has the sequence number {table.LargestSequence}");
        _tables.Add((level, table));
    }

    /// <exception cref="InvalidDataException">Two tables of a level overlap.</exception>
    internal void CheckLevels()
    {
        var edit = new ManifestEdit();
        edit.Added.AddRange(_tables);
        TableSet.Empty.With(edit);
    }

    /// <summary>Durably names the files as tables. REQUIRES: the commit log has passed <see cref="LargestSequence"/>.</summary>
    internal void NameAsTables()
    {
        foreach ((_, TableInfo table) in _tables)
        {
            string name = FileNames.Table(table.Number);
            if (_names[table.Number] != name)
                context.Files.Rename(context.PathOf(_names[table.Number]), context.PathOf(name));
            _names[table.Number] = name;
        }

        if (_tables.Count > 0)
            context.Files.SyncDirectory(context.Directory);
    }

    /// <summary>Leaves the files to the store, whose manifest lists them, or may do so.</summary>
    internal void Disown() => _names.Clear();

    internal void Delete()
    {
        foreach (string name in _names.Values)
            context.DeleteUnlisted(name);
        _names.Clear();
    }
}
