using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Cli.Output;
using KvStore.Storage;

namespace KvStore.Cli.Backups;

/// <summary>Implements <c>kv verify</c> for a backup directory.</summary>
internal static class VerificationReport
{
    /// <param name="path">The backup directory.</param>
    /// <param name="only">The name of one backup, or null for all.</param>
    /// <param name="asJson">Whether to print one JSON object instead of text.</param>
    /// <returns>The exit code.</returns>
    public static int Run(string path, string? only, bool asJson)
    {
        var found = Verify(path, only);
        if (asJson) Json.Write(JsonOf(found));
        else Write(found, path);
        return found.Damaged.Count == 0 ? ExitCode.Done : ExitCode.Failed;
    }

    private static BackupVerification Verify(string path, string? only)
    {
        try
        {
            var folder = Destinations.Open(path, CancellationToken.None);
            // Take the lease even when verifying all backups: a directory without a backup must not be reported as intact.
            using var lease = BackupLease.Take(folder, only);
            using var progress = new ByteProgress("reading");
            var found = BackupVerification.Run(folder, only is null ? folder.Names() : [lease.Name], progress.Show);
            if (only is not null) return found;
            var logs = ArchiveVerification.Run(folder, progress.Show);
            return new(found.Files + logs.Files, found.Bytes + logs.Bytes, [.. found.Damaged, .. logs.Damaged], found.Backups);
        }
        catch (Exception problem) when (problem is BackupException or StorageException)
        {
            throw new CliException(ExitCode.Failed, problem.Message);
        }
    }

    private static void Write(BackupVerification found, string path)
    {
        foreach (var file in found.Damaged)
        {
            var what = file.Node is { } node ? $"a file of node {node.Short()} in" : "the manifest of";
            var role = file.Backups.Count > 0 ? $"{what} {string.Join(", ", file.Backups)}"
                : file.Node is { } owner ? $"in the log of node {owner.Short()}. Until the next base, restores use the others"
                : "an index of the logs. The times that it lists, up to the next base, cannot be restored";
            Console.WriteLine($"DAMAGED: {file.Path}: {file.Problem}. It is {role}.");
        }
        foreach (var backup in found.Backups)
        {
            var state = backup.IsSound ? "sound."
                : backup.IsRestorable ? "damaged. It can be restored from the other nodes' copies."
                : $"damaged. There are too few intact copies; {Installation.Kv} restore --dry-run shows what can still be read.";
            Console.WriteLine(
                string.Join(' ', backup.Coverage.Gaps.Concat(backup.Coverage.Doubts).Prepend($"{backup.Name}: {state}")));
        }
        Console.WriteLine(found.Damaged.Count == 0
            ? $"sound: {found.Files} files, {ByteSize.Text(found.Bytes)}"
            : "damaged: see above. Nothing was changed. A running continuous backup replaces missing files by itself. "
                + $"A new backup also repairs the files that nodes still have: {Installation.Kv} backup {path}");
    }

    private static object JsonOf(BackupVerification found) => new
    {
        schema = 1,
        sound = found.Damaged.Count == 0,
        files = found.Files,
        bytes = found.Bytes,
        damaged = found.Damaged.Select(
            file => new { path = file.Path, problem = file.Problem, node_id = file.Node?.ToString(), backups = file.Backups }),
        backups = found.Backups.Select(backup => new
        {
            name = backup.Name,
            sound = backup.IsSound,
            restorable = backup.IsRestorable,
            gaps = backup.Coverage.Gaps,
            doubts = backup.Coverage.Doubts,
        }),
    };
}
