using System.Collections;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Finds the keys that occur again later in a file. Stores a hash of each key on disk, and compares the hashes in several passes
/// to bound memory use.
/// </summary>
/// <param name="inMemory">The approximate number of hashes per pass.</param>
internal sealed class RepeatedKeys(int inMemory = 8_000_000) : IDisposable
{
    private const int HashBytes = 16;

    private readonly FileStream _hashes = TemporaryFile.OpenStream();
    private readonly IncrementalHash _sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public int Count { get; private set; }

    public void Add(BucketName bucket, Key key) => Add([.. Encoding.ASCII.GetBytes(bucket.Value), 0, .. key.Span]);

    public void Add(ReadOnlySpan<byte> qualifiedKey)
    {
        _sha.AppendData(qualifiedKey);
        _hashes.Write(_sha.GetHashAndReset(), 0, HashBytes);
        Count++;
    }

    /// <summary>Returns one bit per key, in the order added, set if the key was added again later.</summary>
    public BitArray Find(CancellationToken cancelled)
    {
        var repeated = new BitArray(Count);
        var shares = Count / inMemory + 1;
        var bytes = new byte[HashBytes];

        // Half of the shares are above the mean. Without room for them, the table would double.
        var latest = new Dictionary<(ulong, ulong), int>((int)(1.02 * Count / shares));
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

    public void Dispose()
    {
        _sha.Dispose();
        _hashes.Dispose();
    }
}
