using System.Buffers;
using System.Security.Cryptography;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>SHA-256 as <c>sha256sum</c> prints it.</summary>
internal static class Checksum
{
    public static bool IsValid(string text) => text.Length == 2 * SHA256.HashSizeInBytes && text.All(char.IsAsciiHexDigitLower);

    public static string Of(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    /// <summary>Returns a file's checksum. <paramref name="onRead"/> is called with the size of each part.</summary>
    public static string Of(IFileSystem files, string path, Action<int>? onRead = null)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Append(hash, files, path, onRead);
        return Convert.ToHexStringLower(hash.GetCurrentHash());
    }

    /// <returns>The file's length.</returns>
    internal static long Append(IncrementalHash hash, IFileSystem files, string path, Action<int>? onRead = null)
    {
        using var file = files.OpenRead(path);
        using var buffer = MemoryPool<byte>.Shared.Rent(256 << 10);
        file.AdviseSequential(true);
        long offset = 0;
        for (int read; (read = file.Read(offset, buffer.Memory.Span)) > 0; offset += read)
        {
            hash.AppendData(buffer.Memory.Span[..read]);
            onRead?.Invoke(read);
        }
        return offset;
    }
}
