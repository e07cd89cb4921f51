using Akka.Event;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests;

/// <summary>Tests a node whose disk stalls during its start.</summary>
public sealed class SlowStartSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    [Theory]
    [InlineData(0, StartSteps.Data)]
    [InlineData(2, StartSteps.Ring)]
    public async Task A_stalled_start_names_its_step_and_ends_when_the_disk_responds(int syncsBefore, string step)
    {
        using var responds = new ManualResetEventSlim();
        var syncs = 0;
        var files = new FaultyFileSystem(new MemoryFileSystem());
        files.Plan = call =>
        {
            var isSync = call.Operation == FileOperation.Sync && call.Path.EndsWith(".log", StringComparison.Ordinal);
            var number = isSync ? Interlocked.Increment(ref syncs) : 0;
            if (number == syncsBefore + 1) responds.Wait(HangGuard.Timeout);
            return Fault.None;
        };
        var startup = new NodeStartup(NodeId.None)
        {
            Init = true,
            FileSystem = files,
            ProgressInterval = TimeSpan.FromMilliseconds(20),
        };
        Sys.EventStream.Subscribe(TestActor, typeof(Info));

        var start = Task.Run(() => KvNode.Start(Sys, NodeSettings.Read(Sys.Settings.Config), startup));
        await FishForMessageAsync<Info>(info => $"{info.Message}" == StartSteps.StillStarting + step);
        Assert.False(start.IsCompleted);

        responds.Set();
        Assert.Single((await start.WaitAsync(HangGuard.Timeout)).Ring.Members);
    }
}
