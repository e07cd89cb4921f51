using System.Runtime.InteropServices;
using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Vfs;

/// <summary>Tests the emulation of Windows, and the parts of its real file system that make no system call.</summary>
public sealed class WindowsRulesSpec
{
    private readonly MemoryFileSystem _files = new() { HasWindowsRules = true };

    [Fact]
    public void An_open_file_cannot_be_replaced_even_after_it_was_renamed()
    {
        _files.Create("/next").Dispose();
        using (_files.Create("/a"))
        {
            _files.Rename("/a", "/b");
            Assert.Throws<StorageIOException>(() => _files.Rename("/next", "/b"));
        }

        using (_files.LockShared("/b"))
            Assert.Throws<StorageIOException>(() => _files.Rename("/next", "/b"));
        _files.Rename("/next", "/b");
    }

    [Fact]
    public void A_deleted_file_keeps_its_name_until_its_last_handle_is_closed()
    {
        IWritableFile first = _files.Create("/a");
        using (_files.OpenRead("/a"))
        {
            _files.Delete("/a");
            first.Dispose();
            first.Dispose();
            Assert.Equal(["a"], _files.List(""));
            Assert.Throws<StorageIOException>(() => _files.Create("/a"));
            Assert.Throws<StorageIOException>(() => _files.OpenRead("/a"));
        }

        Assert.Empty(_files.List(""));
        _files.Create("/a").Dispose();
    }

    [Theory]
    [InlineData("/12:30")]
    [InlineData("/name.")]
    public void An_invalid_name_is_refused_also_after_a_crash(string path) =>
        Assert.Throws<StorageIOException>(() => _files.AfterCrash(new CrashPlan(0, 512, 1)).Create(path));

    [Theory]
    [InlineData(WindowsCalls.SharingViolation, 2047)]
    [InlineData(WindowsCalls.AccessDenied, 2047)]
    [InlineData(WindowsCalls.DiskFull, 0)]
    public void Only_a_call_on_a_file_in_use_is_repeated_and_only_for_two_seconds(int error, int milliseconds)
    {
        int waited = 0;
        var failure = Assert.ThrowsAny<StorageIOException>(() => WindowsFiles.Call("rename", "a", Fail, more => waited += more));
        Assert.Equal((error, milliseconds), (failure.Errno, waited));

        bool Fail()
        {
            Marshal.SetLastPInvokeError(error);
            return false;
        }
    }

    [Theory]
    [InlineData(@"C:\data", @"\\?\C:\data")]
    [InlineData(@"\\host\share\data", @"\\?\UNC\host\share\data")]
    [InlineData(@"\\?\C:\data", @"\\?\C:\data")]
    public void A_path_gets_the_prefix_that_lifts_its_length_limit(string path, string expected) =>
        Assert.Equal(expected, WindowsFiles.WithPrefix(path));
}
