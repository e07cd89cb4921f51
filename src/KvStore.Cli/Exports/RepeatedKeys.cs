using System.Collections;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Cli.Exports;

/// <summary>Finds the keys of a file that come again later. It keeps a hash of each on disk, and compares a share of them at a time.</summary>
/// <param name="inMemory">How many hashes make a share.</param>
internal sealed class RepeatedKeys(int inMemory = 8_000_000) : IDisposable
{
    private const int HashBytes = 16;

    private readonly FileStream _hashes = ImportInput.TemporaryFile();

    public int Count { get; private set; }

    public void Add(BucketName bucket, Key key)
    {
        _hashes.Write(SHA256.HashData([.. Encoding.ASCII.GetBytes(bucket.Value), 0, .. key.Span]), 0, HashBytes);
        Count++;
    }

    /// <summary>For each key in the order of adding: whether it was added again.</summary>
    public BitArray Find(CancellationToken cancelled)
    {
        var (repeated, shares, bytes) = (new BitArray(Count), Count / inMemory + 1, new byte[HashBytes]);
        var latest = new Dictionary<(ulong, ulong), int>(Count / shares);
        for (var share = 0; share < shares; share++)
        {
            latest.Clear();
            _hashes.Position = 0;
            for (var index = 0; index < Count; index++)
            {
                cancelled.ThrowIfCancellationRequested();
                _hashes.ReadExactly(bytes);
                if (BitConverter.ToUInt32(bytes) % shares != share) continue;
                var hash = (BitConverter.ToUInt64(bytes), BitConverter.ToUInt64(bytes, sizeof(ulong)));
                ref var earlier = ref CollectionsMarshal.GetValueRefOrAddDefault(latest, hash, out var isKnown);
                if (isKnown) repeated[earlier] = true;
                earlier = index;
            }
        }
        return repeated;
    }

    public void Dispose() => _hashes.Dispose();
}
