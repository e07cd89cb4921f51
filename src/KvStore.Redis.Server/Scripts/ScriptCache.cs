using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Scripts;

namespace KvStore.Redis.Server.Scripts;

/// <summary>An LRU cache of the scripts that clients have sent to this node, keyed by SHA-1. Thread-safe.</summary>
internal sealed class ScriptCache
{
    private const int MaxScripts = 10_000, MaxBytes = 32 * 1024 * 1024;

    private readonly Lock _lock = new();
    private readonly LinkedList<Entry> _byUse = [];
    private readonly Dictionary<string, LinkedListNode<Entry>> _byDigest = new(StringComparer.OrdinalIgnoreCase);
    private long _bytes;

    public (int Scripts, long Bytes) Usage()
    {
        lock (_lock) return (_byUse.Count, _bytes);
    }

    public byte[]? Find(string digest)
    {
        lock (_lock)
        {
            if (!_byDigest.TryGetValue(digest, out var script)) return null;
            _byUse.Remove(script);
            _byUse.AddLast(script);
            return script.Value.Source;
        }
    }

    /// <summary>Returns whether a script is cached, and its <see cref="DeclaredKeysProof"/> holds.</summary>
    public bool IsProven(string digest)
    {
        lock (_lock) return _byDigest.TryGetValue(digest, out var script) && script.Value.IsProven;
    }

    /// <summary>Caches a script. Returns its compile error, or null.</summary>
    public Reply.Error? Add(ReadOnlyMemory<byte> source, out string digest)
    {
        digest = ScriptSource.DigestOf(source.Span);
        if (Find(digest) is not null) return null;
        if (ScriptSource.Check(source) is { } wrong) return wrong;
        var entry = new Entry(digest, source.ToArray(), DeclaredKeysProof.Holds(source));
        lock (_lock)
        {
            if (_byDigest.ContainsKey(digest)) return null;
            _byDigest.Add(digest, _byUse.AddLast(entry));
            for (_bytes += source.Length; _bytes > MaxBytes || _byUse.Count > MaxScripts; _byUse.RemoveFirst())
            {
                _bytes -= _byUse.First!.Value.Source.Length;
                _byDigest.Remove(_byUse.First.Value.Digest);
            }
        }
        return null;
    }

    public void Clear()
    {
        lock (_lock)
        {
            _byUse.Clear();
            _byDigest.Clear();
            _bytes = 0;
        }
    }

    private readonly record struct Entry(string Digest, byte[] Source, bool IsProven);
}
