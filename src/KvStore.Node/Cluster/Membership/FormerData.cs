using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Event;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Commits;
using KvStore.Storage.Format;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Membership;

/// <summary>
/// Sets aside the data of a node that was removed, rejected or damaged, so that it starts empty and gets a new id. The engine's
/// files move to <c>former/N</c>, because the data directory itself may be a mount point. Blocks on the disk.
/// <para>Invariants: (1) no data is deleted or merged; (2) the marker moves last, so a start after a crash completes the move
/// before it opens anything.</para>
/// </summary>
internal static class FormerData
{
    /// <summary>Holds the time from which the data is to be set aside, in seconds since 1970.</summary>
    private const string Marker = "RETIRED";

    private const string Folder = "former";
    private const int Most = 8;

    /// <summary>Whether the node has belonged to a cluster under another id. It must then not found one.</summary>
    public static bool Exists(NodeSettings settings, IFileSystem files) => files.DirectoryExists(PathOf(settings, Folder));

    public static bool IsMarked(NodeSettings settings, IFileSystem files) => files.Exists(PathOf(settings, Marker));

    /// <summary>Makes a start at or after the given time set the data aside. An earlier mark stays.</summary>
    public static void Mark(NodeSettings settings, IFileSystem files, DateTimeOffset from)
    {
        if (IsMarked(settings, files)) return;
        DiskSpace.LetGoIfShort(files, DirectoryOf(settings));
        using var marker = files.Create(PathOf(settings, Marker));
        marker.Append(Encoding.ASCII.GetBytes(from.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture)));
        marker.Sync();
        files.SyncDirectory(DirectoryOf(settings));
    }

    /// <summary>Whether a start would now set the data aside.</summary>
    public static bool IsDue(NodeSettings settings, IFileSystem files, DateTimeOffset now) => DueAt(settings, files) <= now;

    /// <summary>Returns the time from which a start sets the data aside, or null if none does.</summary>
    public static DateTimeOffset? DueAt(NodeSettings settings, IFileSystem files)
    {
        if (!settings.Cluster.GeneratesId || !IsMarked(settings, files)) return null;
        using var marker = files.OpenRead(PathOf(settings, Marker));
        Span<byte> text = stackalloc byte[20];
        var length = marker.Read(0, text);
        if (!long.TryParse(text[..length], CultureInfo.InvariantCulture, out var seconds)) return DateTimeOffset.UnixEpoch;
        return DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(seconds, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
    }

    /// <summary>Opens the node's data, or an empty data set in place of one that is marked or too damaged to open.</summary>
    public static DataSet Open(ActorSystem system, NodeSettings settings, NodeStartup startup, Func<DataSet> open)
    {
        var files = startup.FileSystem;
        if (IsDue(settings, files, system.Scheduler.Now)) MoveBecause("The cluster no longer accepts this node's data");
        try
        {
            return open();
        }
        // The stored ring is unreadable, so only the settings tell whether other nodes would replace this one.
        catch (StorageException failure) when (failure.InnerException is CorruptionException damage
            && settings.Cluster is { IsMembershipAutomatic: true, GeneratesId: true, InitialNodes: 0 or > 2 })
        {
            NodeDisk.Get(system).Discard();
            Mark(settings, files, DateTimeOffset.UnixEpoch);
            MoveBecause($"{damage.File} is damaged at offset {damage.Offset}: {damage.Detail}");
            return open();
        }

        void MoveBecause(string why) => Logging.GetLogger(system, typeof(FormerData)).Warning(
            "{Why}. The data was moved to {Folder}, and this node joins under a new id. "
            + "Delete that folder when kv status reports that the data is safe, "
            + "or that this node lacks space while the data is not at risk. "
            + "If no majority of the nodes is left, run kv recover or restore a backup", why, SetAside(settings, files));
    }

    /// <summary>Moves marked data, and returns its new folder.</summary>
    /// <exception cref="DataSetException">There are too many such folders.</exception>
    public static string SetAside(NodeSettings settings, IFileSystem files)
    {
        var directory = DirectoryOf(settings);
        var folder = PathOf(settings, Folder);
        using var locked = files.Lock(PathOf(settings, FileNames.Lock));
        var target = Enumerable.Range(1, Most).Select(number => $"{folder}/{number}")
            .FirstOrDefault(candidate => !files.Exists($"{candidate}/{Marker}"))
            ?? throw new DataSetException(
                $"This node needs a new id, but {folder} has the data of {Most} earlier ones. Nothing was changed. "
                + "Delete some of them, and check the disk and the network.");
        DiskSpace.LetGoIfShort(files, directory);
        files.CreateDirectory(target);
        files.SyncDirectory(folder);
        files.SyncDirectory(directory);
        Move(files.List(directory).Where(
            name => name == FileNames.Unsynced || (name != FileNames.Lock && FileNames.TryParse(name, out _, out _))));
        Move([Marker]);
        return target;

        void Move(IEnumerable<string> names)
        {
            foreach (var name in names.Order(StringComparer.Ordinal)) files.Rename($"{directory}/{name}", $"{target}/{name}");
            files.SyncDirectory(target);
            files.SyncDirectory(directory);
        }
    }

    private static string DirectoryOf(NodeSettings settings) => settings.Storage.Directory.TrimEnd('/');

    private static string PathOf(NodeSettings settings, string name) => $"{DirectoryOf(settings)}/{name}";
}
