using System.Collections.Concurrent;
using KvStore.Data.Archives;
using KvStore.Data.Backups;

namespace KvStore.Cli.Backups;

/// <summary>Object storage in memory, whose writes can fail before or after they are applied.</summary>
internal sealed class MemoryObjects : IArchiveStorage
{
    public ConcurrentDictionary<string, byte[]> All { get; } = [];

    public Action<string>? BeforePut { get; set; }

    public Action<string>? AfterPut { get; set; }

    /// <summary>If set, it receives the deletions instead, as if their process had paused.</summary>
    public List<string>? DelayedDeletes { get; set; }

    public bool IgnoresConditions { get; set; }

    public string Location => "memory";

    public long? LengthOf(string name) => All.GetValueOrDefault(name)?.Length;

    public string? Get(string name, Action<ReadOnlySpan<byte>> receive)
    {
        if (!All.TryGetValue(name, out var bytes)) return null;
        receive(bytes);
        return Checksum.Of(bytes);
    }

    public void Put(string name, byte[] bytes)
    {
        BeforePut?.Invoke(name);
        All[name] = bytes;
        AfterPut?.Invoke(name);
    }

    public string? PutIf(string name, byte[] bytes, string? version)
    {
        if (Get(name, _ => { }) != version && !IgnoresConditions) return null;
        Put(name, bytes);
        return Checksum.Of(bytes);
    }

    public void PutFile(string name, string path) => Put(name, File.ReadAllBytes(path));

    public IEnumerable<string> List(string folder) =>
        All.Keys.Where(name => name.StartsWith(folder, StringComparison.Ordinal)).Select(name => name.Split('/')[^1]);

    public void Delete(string name)
    {
        if (DelayedDeletes is { } delayed) delayed.Add(name);
        else All.TryRemove(name, out _);
    }
}
