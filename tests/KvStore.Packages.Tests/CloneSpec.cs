namespace KvStore.Packages;

/// <summary>Tests running from a clone of the committed sources, without packages.</summary>
public sealed class CloneSpec
{
    [Fact]
    public async Task A_fresh_clone_runs_the_demo_and_starts_a_cluster()
    {
        using var freshUser = new FreshUser();
        var folder = freshUser.NewFolder("clone");
        await freshUser.Does(folder, $"git clone --quiet 'file://{FreshUser.Repository}' kvstore");
        var checkout = Path.Combine(folder, "kvstore");
        var (demo, progress) = await Shell.Run(checkout, "./kv demo", freshUser.SetUp);
        Assert.Contains("Hints delivered:", demo, StringComparison.Ordinal);
        await freshUser.Does(checkout, $"./kv up --nodes 1 --detach --port-offset {Readme.PortOffset + 200}");
        Assert.Equal("1 nodes stopped", await freshUser.Does(checkout, "./kv down"));
        Assert.Matches(@"(?s)building\n.* KvStore.Server\n", progress);
        Assert.DoesNotContain("KvStore.Hosting", progress, StringComparison.Ordinal);
        Assert.DoesNotContain("precompiling", progress, StringComparison.Ordinal);
    }
}
