using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

/// <summary>A node that ignored a setting's former name could open a port without its password.</summary>
public sealed class FormerNamesSpec
{
    [Theory]
    [InlineData("kv-store.doors.resp.password")]
    [InlineData("kv-store.node.max-level")]
    [InlineData("kv-store.anti-entropy.second-look")]
    public void A_former_name_is_refused_like_any_unknown_setting(string path)
    {
        var reader = NodeConfiguration.Load(file: null, environment: [], [$"{path}=6"]).NewReader();

        var mistake = Assert.Single(Assert.Throws<SettingsException>(reader.ThrowIfAny).Mistakes);

        Assert.Contains($"{path}: is not a setting", mistake, StringComparison.Ordinal);
    }
}
