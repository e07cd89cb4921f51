using System.Runtime.InteropServices;

namespace KvStore.Cli.Exports;

/// <summary>
/// Checks the type and owner of a path without following links. Uses statx(2), because .NET does not report the owner or
/// distinguish devices and pipes from files.
/// </summary>
internal static partial class FileKinds
{
    private const int CurrentFolder = -100, NoFollow = 0x100;
    private const uint TypeAndOwner = 0x1 | 0x8;
    private const int TypeBits = 0xF000, Regular = 0x8000, Folder = 0x4000;

    public static bool IsRegularFile(string path) => Of(path) is { } found && (found.Mode & TypeBits) == Regular;

    /// <summary>
    /// Returns whether the path is a directory owned by this user or by its parent's owner. A mounted drive may assign all its
    /// files to one user.
    /// </summary>
    public static bool IsOwnFolder(string path) => Of(path) is { } found && (found.Mode & TypeBits) == Folder
        && (found.Owner == EffectiveUser() || found.Owner == Of(Path.GetDirectoryName(path)!)?.Owner);

    /// <summary>The number of the system call. Older versions of musl and glibc have no function for it.</summary>
    internal static int StatxNumber(bool isLinux, Architecture processor) => (isLinux, processor) switch
    {
        (true, Architecture.X64) => 332,
        (true, Architecture.Arm64 or Architecture.RiscV64 or Architecture.LoongArch64) => 291,
        (true, Architecture.Arm or Architecture.Armv6) => 397,
        (true, Architecture.X86 or Architecture.Ppc64le) => 383,
        (true, Architecture.S390x) => 379,
        _ => throw new PlatformNotSupportedException("statx requires Linux."),
    };

    private static Facts? Of(string path)
    {
        var call = StatxNumber(OperatingSystem.IsLinux(), RuntimeInformation.ProcessArchitecture);
        return Statx(call, CurrentFolder, path, NoFollow, TypeAndOwner, out var facts) == 0 ? facts : null;
    }

    [LibraryImport("libc", EntryPoint = "syscall", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint Statx(nint call, nint folder, string path, nint flags, nuint wanted, out Facts facts);

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint EffectiveUser();

    /// <summary>struct statx, which has the same layout on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Facts
    {
        [FieldOffset(20)]
        public uint Owner;

        [FieldOffset(28)]
        public ushort Mode;
    }
}
