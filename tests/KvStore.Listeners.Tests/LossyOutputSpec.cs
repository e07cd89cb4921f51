using KvStore.Server;

namespace KvStore.Listeners.Tests;

/// <summary>A log on a full disk.</summary>
public sealed class LossyOutputSpec
{
    [Fact]
    public void Output_that_a_full_disk_refuses_is_dropped_and_later_output_is_written()
    {
        using var disk = new MemoryStream(new byte[4]);
        using var full = new StreamWriter(disk) { AutoFlush = true };
        var log = new LossyOutput(full);
        Assert.Throws<IOException>(() => TextWriter.Synchronized(new FullDisk()).WriteLine("lost"));
        new LossyOutput(new FullDisk()).WriteLine("lost");
        log.Write("kept");
        Assert.Equal("kept"u8.ToArray(), disk.ToArray());
    }

    private sealed class FullDisk : StringWriter
    {
        public override void WriteLine(string? value) => throw new IOException("No space left on device");
    }
}
