using KvStore.Node.Membership;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

public sealed class EditedSettingsSpec
{
    private const string Id = "6f1d3c5a8e7b4290a1c3e5f708192a3b";

    [Theory]
    [InlineData("kv-store.quorum.w", "3", "2")]
    [InlineData("kv-store.cluster.policy", "lww", "siblings")]
    [InlineData("kv-store.cluster.split-brain-protection", "off", "on")]
    public void An_edit_to_the_default_is_refused_and_a_removal_is_not(string path, string first, string byDefault)
    {
        var founder = Read($"{path}={first}");
        var ring = StaticRing.Of(founder);
        string[] accepted = [.. FoundingSettings.Lines(founder, ring)];

        var refusal = FoundingSettings.RefusalOfEdits(Read($"{path}={byDefault}"), ring, accepted);

        Assert.StartsWith($"{path} is {byDefault}, but the cluster has {first}.", refusal, StringComparison.Ordinal);
        Assert.Null(FoundingSettings.RefusalOfEdits(Read(), ring, accepted));
    }

    private static NodeSettings Read(params string[] edits)
    {
        string[] given = [$"kv-store.node.id={Id}", $"kv-store.cluster.members=[\"{Id}@127.0.0.1:4053\"]", .. edits];
        return NodeSettings.Read(NodeConfiguration.Load(file: null, environment: [], given).NewReader());
    }
}
