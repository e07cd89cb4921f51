using KvStore.Storage;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Looks objects up in one listing of the storage, which it reads only as far as necessary. In S3, one request lists a thousand
/// objects. Not thread-safe.
/// </summary>
internal sealed class ObjectListing(IArchiveStorage storage, NameRange skipped) : IDisposable
{
    /// <summary>After so many omissions in a row were confirmed, the listing is believed.</summary>
    private const int MaxConfirmations = 16;

    private readonly IEnumerator<StoredObject> _rest = storage.Survey(skipped).GetEnumerator();
    private readonly Dictionary<string, StoredObject> _known = [];
    private string _last = "";
    private int _confirmed;

    /// <summary>The number of objects that were listed so far.</summary>
    public int Count { get; private set; }

    /// <summary>Returns null if there is no such object.</summary>
    /// <param name="name">The object's name.</param>
    /// <param name="wasMissing">Whether an earlier check has already confirmed its absence.</param>
    public StoredObject? Find(string name, bool wasMissing)
    {
        while (string.CompareOrdinal(_last, name) < 0)
        {
            if (!_rest.MoveNext()) break;
            _last = _rest.Current.Name;
            _known[_last] = _rest.Current;
            Count++;
        }
        if (_known.TryGetValue(name, out var listed)) return listed;
        if (wasMissing || _confirmed >= MaxConfirmations) return null;

        // The listings of some compatible stores lag, and a false alarm would cause a needless base.
        var found = FindDirectly(name);
        _confirmed = found is null ? _confirmed + 1 : 0;
        return found;
    }

    /// <summary>Bounds the memory, because an archive can have millions of chunks.</summary>
    public void ForgetBefore(string name)
    {
        foreach (var earlier in _known.Keys.Where(one => string.CompareOrdinal(one, name) < 0).ToList()) _known.Remove(earlier);
    }

    public void Dispose() => _rest.Dispose();

    private StoredObject? FindDirectly(string name)
    {
        try
        {
            return storage.Find(name);
        }
        catch (StorageIOException)
        {
            // A file that cannot be opened is as useless as a missing one, and a new base can replace it.
            return null;
        }
    }
}
