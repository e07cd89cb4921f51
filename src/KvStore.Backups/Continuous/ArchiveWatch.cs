using KvStore.Backups.Full;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Decides when a follower checks its archive, and reports the damage. The jobs of <see cref="BaseKeeper"/> call it one at a
/// time, and any thread may read <see cref="Damage"/>.
/// </summary>
internal sealed class ArchiveWatch
{
    /// <summary>S3 lists so many objects in one request. The pauses below apply to each such part of the listing.</summary>
    private const int ObjectsPerRequest = 1000;

    /// <summary>A follower that stores chunks makes many requests anyway.</summary>
    private static readonly TimeSpan BusyPause = TimeSpan.FromSeconds(15), IdlePause = TimeSpan.FromMinutes(2);

    private readonly BackupWriter _writer;
    private readonly FollowOptions _options;
    private readonly ArchiveCheck _check;
    private volatile ArchiveDamage? _damage;
    private HashSet<string> _reported = [];
    private long _checkedAt;
    private long _catalogLosses;
    private int _requests = 1;
    private bool _isUrgent = true;
    private bool _isFullCheckDue = true;

    public ArchiveWatch(BackupWriter writer, FollowOptions options)
    {
        _writer = writer;
        _options = options;

        // Reading every new chunk back would double the requests to object storage.
        var trustedUntil = writer.Folder.IsLocal ? DateTimeOffset.MinValue : writer.Catalog.FollowedAt;
        _check = new ArchiveCheck(writer.Folder)
        {
            ReadsRewritten = true,
            OpenPageWrittenAt = trustedUntil,
            Uploads = writer.Uploads,
        };
    }

    /// <summary>Null until a check has succeeded, and after one has failed.</summary>
    public ArchiveDamage? Damage => _damage;

    public bool IsDue(bool isIdle)
    {
        if (_isUrgent || _writer.CatalogLosses != _catalogLosses) return true;
        var elapsed = _options.Backup.Time.GetElapsedTime(_checkedAt);
        if (_damage is null) return elapsed >= BusyPause;
        if (_isFullCheckDue) return true;
        var savesRequests = isIdle && !_writer.Folder.IsLocal;
        return elapsed >= _requests * (savesRequests ? IdlePause : BusyPause);
    }

    /// <summary>A new base, or pruning, has changed which files are needed.</summary>
    public void OnArchiveChanged() => _isFullCheckDue = true;

    /// <summary>Checks the archive. The older logs, which can take minutes, wait until the latest times are known.</summary>
    public void Check()
    {
        var catalogLosses = _writer.CatalogLosses;
        if (catalogLosses != _catalogLosses)
            _options.Warn($"{_writer.Folder.Path}/{Catalog.Name} was deleted, and has been written again");
        _catalogLosses = catalogLosses;
        _isUrgent = false;
        var catalog = _writer.Catalog;
        var firstPage = _isFullCheckDue && _damage is not null ? catalog.FirstPage : catalog.FirstCurrentPage;
        ArchiveDamage? found = null;
        try
        {
            found = _check.Run(catalog, firstPage);
        }
        finally
        {
            _damage = found;
            _checkedAt = _options.Backup.Time.GetTimestamp();
        }
        if (firstPage == catalog.FirstPage) _isFullCheckDue = false;
        if (firstPage == catalog.FirstCurrentPage) _requests = 1 + (_check.Listed / ObjectsPerRequest);
        if (!_writer.Folder.IsLocal) _check.OpenPageWrittenAt = null;
        Report(found);
    }

    private void Report(ArchiveDamage damage)
    {
        var news = damage.Objects.Where(one => !_reported.Contains(one.Name)).DistinctBy(one => one.Name).ToList();
        _reported = [.. damage.Objects.Select(one => one.Name)];
        if (news is not [var (name, problem), ..]) return;
        var others = news.Count > 1 ? $" At least {news.Count} files are affected." : "";
        _options.Warn(
            $"{_writer.Folder.Path}/{name} is damaged: {problem}.{others} If the latest times need it, a new base is taken. "
            + "Check what deletes, replaces or archives files there.");
    }
}
