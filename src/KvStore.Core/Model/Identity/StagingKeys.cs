using System.Text;

namespace KvStore.Core.Identity;

/// <summary>
/// The keys under which a rename builds its copy of a large collection, in the destination's bucket and partition. They are left
/// out of listings, counts, notifications and restores, so that the rename appears to happen at once. If their size counted, a
/// rename could make its bucket evict the source.
/// </summary>
internal static class StagingKeys
{
    /// <summary>The reason why a client cannot write such a key, which exports and restores would lose.</summary>
    public const string Refusal = "keys that begin with the bytes FF FE FD and kv.rename are reserved for internal use";

    /// <summary>No text begins with these bytes.</summary>
    private static readonly byte[] Prefix = [0xFF, 0xFE, 0xFD, .. "kv.rename"u8];

    public static bool Contains(ReadOnlySpan<byte> key) => key is [0xFF, ..] && key.StartsWith(Prefix);

    /// <summary>Returns one of the names for a rename. Different numbers hash to different partitions.</summary>
    public static Key Of(RequestId rename, int number) =>
        Key.Create((byte[])[.. Prefix, .. Encoding.ASCII.GetBytes($".{rename.Session:x}.{rename.Sequence:x}.{number}")]);
}
