using System.Runtime.InteropServices;

namespace KvStore.Cli.Exports;

/// <summary>What a path is, without following a link. .NET tells neither a device or a pipe from a file, nor whose it is; statx(2) does.</summary>
internal static partial class FileKinds
{
    private const int CurrentFolder = -100, NoFollow = 0x100;
    private const uint TypeAndOwner = 0x1 | 0x8;
    private const int TypeBits = 0xF000, Regular = 0x8000, Folder = 0x4000;

    public static bool IsRegularFile(string path) => Of(path) is { } found && (found.Mode & TypeBits) == Regular;

    /// <summary>A mounted drive may give all that is in it to one user.</summary>
    public static bool IsOwnFolder(string path) => Of(path) is { } found && (found.Mode & TypeBits) == Folder
        && (found.Owner == EffectiveUser() || found.Owner == Of(Path.GetDirectoryName(path)!)?.Owner);

    private static Facts? Of(string path) => Statx(CurrentFolder, path, NoFollow, TypeAndOwner, out var facts) == 0 ? facts : null;

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int folder, string path, int flags, uint wanted, out Facts facts);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint EffectiveUser();

    /// <summary>struct statx, which is the same on all processors.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Facts
    {
        [FieldOffset(20)]
        public uint Owner;

        [FieldOffset(28)]
        public ushort Mode;
    }
}
