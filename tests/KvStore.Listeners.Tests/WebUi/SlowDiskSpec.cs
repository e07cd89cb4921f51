using System.Text.Json;
using KvStore.Core.Identity;
using KvStore.Http.WebUi.Playing;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Listeners.Tests.WebUi;

public sealed class SlowDiskSpec : IDisposable
{
    private static readonly NodeId Self = new(1, 1);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-slow-disk").FullName;
    private readonly FakeTimeProvider _time = new();

    private string Marker => Path.Combine(_folder, $"{Self}.slow-disk");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_disk_is_slow_while_the_playground_says_so()
    {
        var disk = DiskOf(Environment.ProcessId);
        Assert.False(disk.IsSlow);
        File.WriteAllText(Marker, "");
        _time.Advance(SlowDisk.LooksEvery);
        Assert.True(disk.IsSlow);
        File.Delete(Marker);
        _time.Advance(SlowDisk.LooksEvery);
        Assert.False(disk.IsSlow);
    }

    [Fact]
    public void The_disk_of_a_process_that_kv_up_did_not_start_is_never_slow()
    {
        File.WriteAllText(Marker, "");
        Assert.False(DiskOf(recordedPid: 0).IsSlow);
    }

    private SlowDisk DiskOf(int recordedPid)
    {
        File.WriteAllText(
            Path.Combine(_folder, "cluster.json"),
            JsonSerializer.Serialize(new { Nodes = new[] { new PlayNode(1, $"{Self}", 0, recordedPid, 0) } }));
        return new SlowDisk(new PlayFolder(_folder, Kv: ""), Self, _time);
    }
}
