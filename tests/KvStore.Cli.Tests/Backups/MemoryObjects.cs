using System.Collections.Concurrent;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;

namespace KvStore.Cli.Backups;

/// <summary>Object storage in memory, whose writes can fail before or after they are applied.</summary>
internal sealed class MemoryObjects : IArchiveStorage
{
    private readonly ConcurrentDictionary<string, long> _writtenAt = [];
    private long _requests;

    public ConcurrentDictionary<string, byte[]> All { get; } = [];

    public Action<string>? BeforePut { get; set; }

    public Action<string>? AfterPut { get; set; }

    /// <summary>If set, it receives the deletions instead, as if their process had paused.</summary>
    public List<string>? DelayedDeletes { get; set; }

    public bool IgnoresConditions { get; set; }

    /// <summary>The objects in an archive storage class. Writing one again takes it out.</summary>
    public ConcurrentDictionary<string, bool> Archived { get; } = [];

    public bool RefusesListings { get; set; }

    /// <summary>The number of requests that S3 would have received.</summary>
    public long Requests => Interlocked.Read(ref _requests);

    public string Location => "memory";

    public StoredObject? Find(string name)
    {
        Interlocked.Increment(ref _requests);
        return Describe(name);
    }

    public IEnumerable<StoredObject> Survey(NameRange skipped)
    {
        if (RefusesListings) throw new ArchiveUnavailableException("Access is denied.");
        var names = All.Keys.Where(name => !skipped.Contains(name)).Order(StringComparer.Ordinal).ToList();
        Interlocked.Add(ref _requests, 1 + (names.Count / 1000));
        return names.Select(Describe).OfType<StoredObject>();
    }

    public string? Get(string name, Action<ReadOnlySpan<byte>> receive)
    {
        Interlocked.Increment(ref _requests);
        if (!All.TryGetValue(name, out var bytes)) return null;
        if (Archived.ContainsKey(name)) throw new BackupException("It is archived.") { Detail = StoredObject.Archived };
        receive(bytes);
        return Checksum.Of(bytes);
    }

    public string? Put(string name, byte[] bytes)
    {
        BeforePut?.Invoke(name);
        _writtenAt[name] = Interlocked.Increment(ref _requests);
        All[name] = bytes;
        Archived.TryRemove(name, out _);
        AfterPut?.Invoke(name);
        return Checksum.Of(bytes);
    }

    public string? PutIf(string name, byte[] bytes, string? version)
    {
        var current = All.TryGetValue(name, out var stored) ? Checksum.Of(stored) : null;
        if (current != version && !IgnoresConditions) return null;
        return Put(name, bytes);
    }

    public string? PutFile(string name, string path) => Put(name, File.ReadAllBytes(path));

    public IEnumerable<string> List(string folder) =>
        All.Keys.Where(name => name.StartsWith(folder, StringComparison.Ordinal)).Select(name => name.Split('/')[^1]);

    public void Delete(string name)
    {
        Interlocked.Increment(ref _requests);
        if (DelayedDeletes is { } delayed) delayed.Add(name);
        else All.TryRemove(name, out _);
    }

    private StoredObject? Describe(string name) => All.TryGetValue(name, out var bytes)
        ? new StoredObject(name, bytes.Length)
        {
            WrittenAt = DateTimeOffset.UnixEpoch.AddTicks(_writtenAt.GetValueOrDefault(name)),
            Version = Checksum.Of(bytes),
            IsArchived = Archived.ContainsKey(name),
        }
        : null;
}
