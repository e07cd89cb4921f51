using System.Diagnostics;
using System.Runtime.InteropServices;
using KvStore.Transport.Processes;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Checks the type and owner of a path without following links. .NET does not report the owner or distinguish devices and pipes
/// from files, so this uses statx(2) on Linux, and test(1) on macOS.
/// </summary>
internal static partial class FileKinds
{
    private const int CurrentFolder = -100, NoFollow = 0x100;
    private const uint TypeAndOwner = 0x1 | 0x8;
    private const int TypeBits = 0xF000, Regular = 0x8000, Folder = 0x4000;

    public static bool IsRegularFile(string path) =>
        StatxNumber is null ? IsPortableFile(path) : Of(path) is { } found && (found.Mode & TypeBits) == Regular;

    /// <summary>
    /// Returns whether the path is a directory owned by this user or by its parent's owner. A mounted drive may assign all its
    /// files to one user.
    /// </summary>
    public static bool IsOwnFolder(string path) => StatxNumber is null
        ? IsPortableOwnFolder(path)
        : Of(path) is { } found && (found.Mode & TypeBits) == Folder
            && (found.Owner == EffectiveUser() || found.Owner == Of(Path.GetDirectoryName(path)!)?.Owner);

    /// <summary>On Windows, devices and pipes have their own prefix.</summary>
    internal static bool IsPortableFile(string path) => new FileInfo(path) is { Exists: true, LinkTarget: null } file
        && (OperatingSystem.IsWindows() ? !file.FullName.StartsWith(@"\\.\", StringComparison.Ordinal) : Passes("-f", path));

    /// <summary>On Windows, the permissions that the folder inherits protect it, whoever owns it.</summary>
    internal static bool IsPortableOwnFolder(string path) =>
        new DirectoryInfo(path) is { Exists: true, LinkTarget: null } && (OperatingSystem.IsWindows() || Passes("-O", path));

    /// <summary>The number of the system call, or null. Older versions of musl and glibc have no function for it.</summary>
    private static int? StatxNumber => RuntimeInformation.ProcessArchitecture switch
    {
        _ when !Platform.UsesLinuxCalls => null,
        Architecture.X64 => 332,
        Architecture.Arm64 or Architecture.RiscV64 or Architecture.LoongArch64 => 291,
        Architecture.Arm or Architecture.Armv6 => 397,
        Architecture.X86 or Architecture.Ppc64le => 383,
        Architecture.S390x => 379,
        _ => null,
    };

    private static Facts? Of(string path) =>
        Statx(StatxNumber!.Value, CurrentFolder, path, NoFollow, TypeAndOwner, out var facts) == 0 ? facts : null;

    private static bool Passes(string test, string path)
    {
        using var shell = Process.Start("/bin/sh", ["-c", $"test {test} \"$1\"", "sh", path]);
        shell.WaitForExit();
        return shell.ExitCode == 0;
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
