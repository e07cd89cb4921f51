using System.Globalization;
using System.Text.Json;
using KvStore.Backups.Full;
using KvStore.Core.Identity;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Lists the chunks in immutable pages, so that the catalog stays small. The name of each object under <c>logs</c> begins with
/// the page that was open when it was written. Page numbers only rise, so a pruned name is never used again.
/// </summary>
internal static class LogIndex
{
    public const string Folder = "logs";
    public const int ChunksPerPage = 256;

    public static string ChunkName(long page, NodeId node, string sha256) => $"{Folder}/{page:D10}-{node.Short()}-{sha256[..32]}";

    public static string PageName(Catalog catalog, long page) => PageName(page, catalog.Pages[(int)(page - catalog.FirstPage)]);

    /// <summary>Returns the names of the objects that were written before a page was opened.</summary>
    public static NameRange NamesBefore(long page) => new($"{Folder}/", $"{Folder}/{Math.Max(page, 0):D10}");

    /// <summary>Returns whether an object, committed or not, belongs to a page that the catalog has dropped.</summary>
    public static bool IsPruned(Catalog catalog, string name) =>
        name.Split('/', '-') is [Folder, { Length: 10 } digits, _, _]
        && long.TryParse(digits, CultureInfo.InvariantCulture, out var page) && page < catalog.FirstPage;

    /// <summary>Stores the open page, and returns the catalog that refers to it.</summary>
    public static Catalog ClosePage(IArchiveStorage storage, Catalog catalog)
    {
        if (catalog.Chunks.Count == 0) return catalog;
        var bytes = JsonSerializer.SerializeToUtf8Bytes(catalog.Chunks, BackupJson.Options);
        var sha256 = Checksum.Of(bytes);
        storage.Put(PageName(catalog.OpenPage, sha256), bytes);
        return catalog with { Pages = [.. catalog.Pages, sha256], Chunks = [] };
    }

    /// <exception cref="BackupException">The page is missing or damaged.</exception>
    public static IReadOnlyList<LogChunk> Read(BackupFolder folder, Catalog catalog, long page) => page == catalog.OpenPage
        ? catalog.Chunks
        : JsonSerializer.Deserialize<LogChunk[]>(
            folder.ReadVerified(PageName(catalog, page), catalog.Pages[(int)(page - catalog.FirstPage)]), BackupJson.Options)!;

    private static string PageName(long page, string sha256) => $"{Folder}/{page:D10}-index-{sha256[..32]}";
}
