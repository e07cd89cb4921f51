using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Vfs;

/// <summary>Runs the same tests on real and in-memory files.</summary>
public sealed class FileSystemSpec : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("kv-vfs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    public static TheoryData<string> Kinds => ["real", "portable", "memory", "windows rules"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Written_bytes_are_read_back(string kind)
    {
        IFileSystem files = Files(kind);
        string path = $"{_directory}/a";
        using (IWritableFile file = files.Create(path))
        {
            file.Append("hello "u8);
            file.Append("world"u8);
            file.WriteAt(0, "J"u8);
            Assert.Equal(11, file.Position);
            file.Allocate(20);
            file.SetLength(12);
            file.Sync();
        }

        files.SyncDirectory(_directory);
        using IRandomAccessFile read = files.OpenRead(path);
        var bytes = new byte[20];
        Assert.Equal(12, read.Length);
        Assert.Equal(12, read.Read(0, bytes));
        Assert.Equal("Jello world\0"u8.ToArray(), bytes[..12]);
        Assert.Equal(1, read.Read(11, bytes));
        Assert.Equal(0, read.Read(100, bytes));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Names_can_be_renamed_linked_listed_and_deleted(string kind)
    {
        IFileSystem files = Files(kind);
        files.Create($"{_directory}/a").Dispose();
        files.Link($"{_directory}/a", $"{_directory}/b");
        files.Rename($"{_directory}/a", $"{_directory}/c");
        Assert.Equal(["b", "c"], files.List(_directory).Order());
        files.Delete($"{_directory}/b");
        Assert.False(files.Exists($"{_directory}/b"));
        Assert.True(files.FreeBytes(_directory) > 0);
    }

    [Theory]
    [Trait("System", "Linux")]
    [InlineData(28)]
    [InlineData(122)]
    [InlineData(27)]
    public void No_space_a_used_up_quota_and_the_largest_size_of_a_file_are_all_a_full_disk(int errno) =>
        Assert.IsType<DiskFullException>(FileErrors.ToException("pwrite", "a", errno));

    [Fact]
    [Trait("System", "Linux")]
    public void Errors_of_directories_have_the_errno_of_the_system_call()
    {
        const int notPermitted = 1, noEntry = 2, accessDenied = 13, exists = 17, notADirectory = 20, readOnly = 30,
            nameTooLong = 36;
        var files = RealFileSystem.Instance;
        files.Create($"{_directory}/file").Dispose();
        static int Errno(Action call) => Assert.Throws<StorageIOException>(call).Errno;

        // Not even root may create a directory there.
        Assert.Contains(Errno(() => files.CreateDirectory("/sys/kv")), (int[])[notPermitted, accessDenied, readOnly]);
        Assert.Equal(exists, Errno(() => files.CreateDirectory($"{_directory}/file")));
        Assert.Equal(notADirectory, Errno(() => files.CreateDirectory($"{_directory}/file/below")));
        Assert.Equal(nameTooLong, Errno(() => files.CreateDirectory($"{_directory}/{new string('n', 300)}")));
        Assert.Equal(noEntry, Errno(() => files.List($"{_directory}/absent")));
        Assert.Equal(notADirectory, Errno(() => files.List($"{_directory}/file")));
        Assert.Equal(noEntry, Errno(() => files.FreeBytes($"{_directory}/absent")));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_impossible_call_fails_with_an_error(string kind)
    {
        IFileSystem files = Files(kind);
        files.Create($"{_directory}/a").Dispose();
        Assert.Throws<StorageIOException>(() => files.Create($"{_directory}/a"));
        Assert.Equal(2, Assert.Throws<StorageIOException>(() => files.OpenRead($"{_directory}/none")).Errno);
        Assert.Throws<StorageIOException>(() => files.Delete($"{_directory}/none"));
        Assert.Throws<StorageIOException>(() => files.SyncDirectory($"{_directory}/none"));
    }

    [Fact]
    [Trait("System", "Linux")]
    public void A_file_that_could_not_be_opened_closes_nothing_when_it_is_collected()
    {
        string? before = new FileInfo("/proc/self/fd/0").LinkTarget;
        FailToOpen();
        GC.Collect();
        GC.WaitForPendingFinalizers();
        Assert.Equal(before, new FileInfo("/proc/self/fd/0").LinkTarget);

        [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.NoInlining)]
        void FailToOpen() => Assert.Throws<StorageIOException>(() => RealFileSystem.Instance.OpenRead($"{_directory}/none"));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_lock_has_only_one_holder(string kind)
    {
        IFileSystem files = Files(kind);
        using (files.Lock($"{_directory}/LOCK"))
            Assert.Throws<StoreLockedException>(() => files.Lock($"{_directory}/LOCK"));
        files.Lock($"{_directory}/LOCK").Dispose();
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Shared_locks_exclude_only_the_exclusive_one_and_no_lock_excludes_a_reader(string kind)
    {
        IFileSystem files = Files(kind);
        string path = $"{_directory}/a";
        using (IWritableFile file = files.Create(path))
            file.Append("a"u8);
        using IRandomAccessFile reader = files.OpenRead(path);
        using (files.LockShared(path))
        using (files.LockShared(path))
            Assert.Throws<StoreLockedException>(() => files.Lock(path));
        using IDisposable held = files.Lock(path);
        Assert.Throws<StoreLockedException>(() => files.LockShared(path));
        Assert.Equal(1, reader.Read(0, new byte[2]));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_open_file_stays_readable_while_it_grows_and_is_renamed_and_deleted(string kind)
    {
        IFileSystem files = Files(kind);
        using IWritableFile writer = files.Create($"{_directory}/a");
        using IRandomAccessFile reader = files.OpenRead($"{_directory}/a");
        Assert.Equal(0, reader.Length);
        files.Create($"{_directory}/b").Dispose();
        files.Rename($"{_directory}/a", $"{_directory}/b");
        writer.Append([7]);
        writer.Allocate(300_000);
        writer.Allocate(10);
        files.Delete($"{_directory}/b");

        var bytes = new byte[400_000];
        Assert.Equal((300_000L, 300_000), (reader.Length, reader.Read(0, bytes)));
        Assert.Equal(0, bytes.AsSpan().LastIndexOfAnyExcept((byte)0));
    }

    [Fact]
    public void The_self_test_of_durability_passes_here()
    {
        DurabilitySelfTest.Run(_directory);
        Assert.True(RealFileSystem.Portable.Native.ReportsFailedSync());
    }

    [Theory]
    [Trait("System", "Linux")]
    [InlineData("real")]
    [InlineData("portable")]
    public void A_failure_has_the_name_by_which_the_engine_decides(string kind)
    {
        using IWritableFile full = Files(kind).OpenWrite("/dev/full");
        using IRandomAccessFile unreadable = Files(kind).OpenRead(_directory);
        Assert.Equal("pwrite", Assert.Throws<DiskFullException>(() => full.Append("a"u8)).Operation);
        Assert.Equal("fdatasync", Assert.Throws<StorageIOException>(full.Sync).Operation);
        Assert.Equal("ftruncate", Assert.Throws<StorageIOException>(() => full.SetLength(1)).Operation);
        Assert.Equal("pread", Assert.Throws<StorageIOException>(() => unreadable.Read(0, new byte[1])).Operation);
    }

    [Fact]
    public void A_crash_keeps_what_was_synced_and_may_lose_the_rest()
    {
        var files = new MemoryFileSystem();
        files.CreateDirectory("/d");
        IWritableFile file = files.Create("/d/a");
        file.Append("synced"u8);
        file.Sync();
        files.SyncDirectory("/d");
        file.Append(" not"u8);
        files.Create("/d/b").Dispose();
        MemoryFileSystem lost = files.AfterCrash(new CrashPlan(0, 512, 1)), kept = files.AfterCrash(new CrashPlan(1, 512, 1));
        Assert.Equal(["a"], lost.List("/d"));
        Assert.Equal(6, lost.LengthOf("/d/a"));
        Assert.Equal(10, kept.LengthOf("/d/a"));
        Assert.True(kept.Exists("/d/b"));
    }

    private IFileSystem Files(string kind)
    {
        if (kind is "real" or "portable")
            return kind == "real" ? RealFileSystem.Instance : RealFileSystem.Portable;
        var files = new MemoryFileSystem { HasWindowsRules = kind != "memory" };
        files.CreateDirectory(_directory);
        return files;
    }
}
