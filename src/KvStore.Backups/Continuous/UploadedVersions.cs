using System.Collections.Concurrent;

namespace KvStore.Backups.Continuous;

/// <summary>
/// The versions that a writer's uploads have received, until <see cref="ArchiveCheck"/> first sees those objects. It can thus
/// tell an upload from a replacement of equal length without reading it. Thread-safe.
/// </summary>
internal sealed class UploadedVersions
{
    private readonly ConcurrentDictionary<string, string> _versions = [];

    /// <param name="name">The object's name.</param>
    /// <param name="version">Null if the storage has no versions.</param>
    public void Add(string name, string? version)
    {
        if (version is not null) _versions[name] = Unquoted(version);
    }

    public bool Has(string name) => _versions.ContainsKey(name);

    /// <summary>Returns false if the object is the upload, or if no upload is known.</summary>
    public bool IsReplaced(StoredObject found) =>
        found.Version is { } version && _versions.TryGetValue(found.Name, out var uploaded) && uploaded != Unquoted(version);

    public void Forget(IEnumerable<string> names)
    {
        foreach (var name in names) _versions.TryRemove(name, out _);
    }

    /// <summary>Some S3-compatible stores quote an ETag in a header, but not in a listing.</summary>
    private static string Unquoted(string version) => version.Trim('"');
}
