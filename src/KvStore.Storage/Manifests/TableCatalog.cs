using KvStore.Storage.Format;

namespace KvStore.Storage.Manifests;

/// <summary>
/// Owns the current <see cref="TableSet"/>, the manifest and the file numbers, and deletes table files that are no longer
/// referenced.
/// <para>Invariants:
/// 1. A set becomes current only after the edit that produces it is durable.
/// 2. Edits are serialized by their own lock. Any thread may read the current set.
/// 3. A table's file is deleted once no pinned set contains it.</para>
/// <para>Only 2 is asserted. <c>CrashPointSpec</c> checks 1, and <c>TableSetSpec</c> 3.</para>
/// </summary>
internal sealed class TableCatalog : IDisposable
{
    private readonly StoreContext _context;
    private readonly Lock _editing = new();
    private readonly TablePins _pins;
    private ManifestWriter? _manifest;
    private ulong _nextFile;

    internal TableCatalog(StoreContext context, ManifestState state)
    {
        _context = context;
        _nextFile = state.NextFile.Value;
        _pins = new TablePins(state.Tables, context.Health);
        LastSequence = state.LastSequence;
        FirstLog = state.FirstLog;
    }

    internal TableSet Current => _pins.Current;

    /// <summary>The writes up to this number are in tables. Ingested and imported tables may have higher numbers.</summary>
    internal SequenceNumber LastSequence { get; private set; }

    internal FileNumber FirstLog { get; private set; }

    internal FileNumber ManifestNumber => _manifest!.Number;

    internal FileNumber NewNumber() => new(Interlocked.Increment(ref _nextFile) - 1);

    /// <summary>Marks the numbers up to one found in the directory as used, so that they are never allocated again.</summary>
    internal void Skip(FileNumber used)
    {
        if (_nextFile <= used.Value)
            _nextFile = used.Value + 1;
    }

    /// <summary>Begins a new manifest that holds the current set.</summary>
    internal void BeginManifest()
    {
        lock (_editing)
            BeginManifestLocked();
    }

    /// <summary>Replaces the manifest of an open store, unless the disk is full.</summary>
    internal void RenewManifest()
    {
        lock (_editing)
        {
            _context.Health.ThrowIfFailed();
            ObjectDisposedException.ThrowIf(_context.Closing, typeof(LsmStore));
            TryRollManifest();
        }
    }

    /// <summary>Makes an edit durable, then makes its set current.</summary>
    /// <exception cref="DiskFullException">Nothing changed.</exception>
    /// <exception cref="StoreFailedException">It is unknown whether the edit took effect; the store has stopped.</exception>
    internal void Install(ManifestEdit edit)
    {
        lock (_editing)
        {
            _context.Health.ThrowIfFailed();
            TableSet next = ResultOf(edit);
            edit.NextFile = new FileNumber(Volatile.Read(ref _nextFile));
            try
            {
                _manifest!.Append(edit);
            }
            catch (StorageIOException e) when (e is not DiskFullException || e.Operation == "fdatasync")
            {
                throw _context.Health.Fail("the manifest could not be written", e);
            }

            LastSequence = edit.LastSequence is { } last && last > LastSequence ? last : LastSequence;
            FirstLog = edit.FirstLog ?? FirstLog;
            DeleteLater(_pins.Advance(next, edit));
            if (_manifest.IsDueForRotation)
                TryRollManifest();
        }
    }

    internal TableSet PinCurrent() => _pins.PinCurrent();

    /// <inheritdoc cref="TablePins.Pin"/>
    internal void Pin(TableSet set) => _pins.Pin(set);

    internal void Unpin(TableSet set) => DeleteLater(_pins.Unpin(set));

    internal ManifestEdit Whole()
    {
        var whole = new ManifestEdit
        {
            NextFile = new FileNumber(Volatile.Read(ref _nextFile)),
            LastSequence = LastSequence,
            FirstLog = FirstLog,
        };
        for (int level = 0; level < TableSet.LevelCount; level++)
        {
            foreach (TableInfo table in Current.Levels[level])
                whole.Added.Add((level, table));
        }

        return whole;
    }

    public void Dispose()
    {
        lock (_editing)
            _manifest?.Dispose();
    }

    /// <summary>Runs an action while no edit is in progress.</summary>
    internal T Quiet<T>(Func<T> action)
    {
        lock (_editing)
            return action();
    }

    /// <summary>The store has made this edit itself, so one that does not fit is a bug and not damage.</summary>
    private TableSet ResultOf(ManifestEdit edit)
    {
        try
        {
            return Current.With(edit);
        }
        catch (Exception e) when (e is InvalidDataException or InvariantViolationException)
        {
            _context.Health.Check(false, $"An edit fits the current tables. {e.Message}");
            throw;
        }
    }

    private void BeginManifestLocked()
    {
        _context.Health.Check(_editing.IsHeldByCurrentThread, "Edits are serialized by their lock.");
        ManifestWriter? former = _manifest;
        FileNumber number = NewNumber();
        _manifest = ManifestWriter.Begin(_context.Files, _context.Directory, number, Whole());
        if (former is null)
            return;
        former.Dispose();
        _context.Files.Delete(_context.PathOf(FileNames.Manifest(former.Number)));
    }

    private void TryRollManifest()
    {
        try
        {
            BeginManifestLocked();
        }
        catch (DiskFullException e) when (e.Operation != "fdatasync")
        {
            // The old manifest is intact and still current. It keeps growing until there is space.
        }
        catch (StorageIOException e)
        {
            throw _context.Health.Fail("a new manifest could not be made current", e);
        }
    }

    private void DeleteLater(IReadOnlyList<FileNumber> unused)
    {
        if (unused.Count == 0)
            return;
        _context.Enqueue(Scheduling.JobLane.Flush, () =>
        {
            foreach (FileNumber number in unused)
                DeleteTable(number);
        });
    }

    private void DeleteTable(FileNumber number)
    {
        _context.TableCache.Evict(number);

        // Compactions replace tables all the time. Their blocks would fill the whole cache, however small the data is.
        _context.Blocks?.Remove(number.Value);
        _context.Damage.Remove(number);
        _context.DeleteUnlisted(FileNames.Table(number));
        _context.Retention.OnTableDeleted(number);
    }
}
