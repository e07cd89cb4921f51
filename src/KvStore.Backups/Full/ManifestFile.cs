using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using KvStore.Backups.Continuous;
using KvStore.Backups.Restore;
using KvStore.Core.Placement;

namespace KvStore.Backups.Full;

/// <summary>Encodes and decodes manifests, catalogs and plans: JSON in an envelope with a format number and a checksum.</summary>
internal static class ManifestFile
{
    private static readonly Kind OfBackup = new("backup", "manifest", "Use another backup.");
    private static readonly Kind OfCatalog = new(
        "catalog", "catalog",
        "kv restore --backup NAME restores a single backup. Deleting the catalog keeps those, but not the times between them.");
    private static readonly Kind OfPlan = new("plan", "restore plan", "Copy the file of kv restore --write-plan again.");

    public static byte[] Write(PhysicalPlan plan) => Wrap(OfPlan, plan);

    public static byte[] Write(BackupManifest manifest) => Wrap(OfBackup, manifest);

    public static byte[] Write(Catalog catalog) => Wrap(OfCatalog, catalog);

    /// <exception cref="BackupException">The file is damaged, or a newer release wrote it.</exception>
    public static BackupManifest Read(string path, byte[] bytes) => Unwrap(OfBackup, path, bytes, body =>
    {
        var clusterVersion = body.GetProperty("ring").GetProperty("level").GetInt32();
        if (clusterVersion > ClusterVersion.Highest) throw TooNew(path, $"data of cluster version {clusterVersion}");
        var manifest = body.Deserialize<BackupManifest>(BackupJson.Options)!;
        return manifest.Copies.All(copy => IsSound(copy) && (copy.Log is null) == (manifest.Cut is null))
            ? manifest
            : throw OfBackup.Damaged(path, "it names files that no checkpoint has");
    });

    /// <exception cref="BackupException">The file is damaged, or a newer release wrote it.</exception>
    public static Catalog ReadCatalog(string path, byte[] bytes) => Unwrap(OfCatalog, path, bytes, body =>
    {
        var catalog = body.Deserialize<Catalog>(BackupJson.Options) ?? throw new JsonException();
        if (catalog.History?.Rings.FirstOrDefault(ring => ring.Level > ClusterVersion.Highest) is { } newer)
            throw TooNew(path, $"data of cluster version {newer.Level}");
        var names = catalog.Bases.Select(one => one.Backup).Concat(catalog.Backups ?? []);
        return catalog.Pages.All(Checksum.IsValid) && names.All(BackupName.IsValid) ? catalog : throw new JsonException();
    });

    /// <exception cref="BackupException">The file is damaged, or a newer release wrote it.</exception>
    public static PhysicalPlan ReadPlan(string path, byte[] bytes) => Unwrap(OfPlan, path, bytes, body =>
    {
        var plan = body.Deserialize<PhysicalPlan>(BackupJson.Options) ?? throw new JsonException();
        return plan.Nodes.All(node => node is { Base.Log: not null } && IsSound(node.Base)) ? plan : throw new JsonException();
    });

    private static byte[] Wrap<T>(Kind kind, T value)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(value, BackupJson.Options);
        var head = $"{{\"format\":{BackupManifest.Format},\"sha256\":\"{Checksum.Of(body)}\",\"{kind.Field}\":";
        return [.. Encoding.ASCII.GetBytes(head), .. body, .. "}\n"u8];
    }

    private static T Unwrap<T>(Kind kind, string path, byte[] bytes, Func<JsonElement, T> read)
    {
        try
        {
            using var document = JsonDocument.Parse(bytes.AsMemory());
            var format = document.RootElement.GetProperty("format").GetInt32();
            if (format != BackupManifest.Format) throw TooNew(path, $"format {format}");
            var body = document.RootElement.GetProperty(kind.Field);
            return Checksum.Of(JsonMarshal.GetRawUtf8Value(body)) == document.RootElement.GetProperty("sha256").GetString()
                ? read(body)
                : throw kind.Damaged(path, "its checksum is wrong");
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw kind.Damaged(path, $"it is not a {kind.Noun}");
        }
    }

    private static bool IsSound(NodeCopy? copy) =>
        copy is not null && copy.AllFiles.All(file => file is { Bytes: >= 0 } && Checksum.IsValid(file.Sha256))
        && copy.Files.All(file => CheckpointStore.IsFileName(file.Name))
        && copy.Files.DistinctBy(file => file.Name).Count() == copy.Files.Count;

    private static BackupException TooNew(string path, string what) =>
        new($"{path} has {what}, which this release cannot read. Nothing was changed. Use the release that wrote it.")
        {
            Detail = $"it has {what}, which this release cannot read",
        };

    private sealed record Kind(string Field, string Noun, string Advice)
    {
        public BackupException Damaged(string path, string why) =>
            new($"{path} is damaged: {why}. Nothing was changed. {Advice}") { Detail = why };
    }
}
