using KvStore.Transport.Processes;

namespace KvStore.Transport.Tests;

public sealed class ProcessIdentitySpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_process_with_the_same_id_and_another_start_is_not_running(bool isPortable)
    {
        var own = ProcessIdentity.Of(Environment.ProcessId, isPortable)!.Value;

        Assert.True(own.IsRunning);
        Assert.False((own with { Started = own.Started + TimeSpan.TicksPerMinute }).IsRunning);
        Assert.False(default(ProcessIdentity).IsRunning);
        Assert.Null(ProcessIdentity.Of(int.MaxValue, isPortable));
    }
}
