using KvStore.Cli.LocalCluster;

namespace KvStore.Cli;

public sealed class SharedMachineSpec
{
    [Theory]
    [InlineData(2, 3, 1)]
    [InlineData(2, 1, 2)]
    [InlineData(16, 3, 5)]
    [InlineData(64, 3, 16)]
    public void Each_node_gets_loop_threads_for_its_share_of_the_processors(int processors, int nodes, int threads) =>
        Assert.Equal($"kv-store.process.loop-threads = {threads}", SharedMachine.LoopThreadsSetting(processors, nodes));

    [Fact]
    public void The_only_runtime_variable_is_added_unless_the_user_has_set_it()
    {
        const string Name = "DOTNET_EnableWriteXorExecute";
        Dictionary<string, string?> unset = [], set = new() { [Name] = "1" };

        SharedMachine.ShortenWarmUp(unset);
        SharedMachine.ShortenWarmUp(set);

        Assert.Equal([Name], unset.Keys);
        Assert.Equal("0", unset[Name]);
        Assert.Equal("1", set[Name]);
    }
}
