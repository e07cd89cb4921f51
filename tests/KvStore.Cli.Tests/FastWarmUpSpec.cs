using KvStore.Cli.LocalCluster;

namespace KvStore.Cli;

public sealed class FastWarmUpSpec
{
    [Fact]
    public void A_variable_that_the_user_has_set_is_kept_and_the_others_are_added()
    {
        var environment = new Dictionary<string, string?> { ["DOTNET_TieredPGO"] = "1" };

        FastWarmUp.AddTo(environment);

        Assert.Equal("1", environment["DOTNET_TieredPGO"]);
        Assert.Equal("0", environment["DOTNET_EnableWriteXorExecute"]);
    }
}
