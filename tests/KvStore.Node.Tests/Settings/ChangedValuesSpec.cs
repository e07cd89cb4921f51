using Akka.Actor;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

/// <summary>A setting that would be ignored, or get another value than the operator has meant, is an error.</summary>
public sealed class ChangedValuesSpec
{
    [Theory]
    [InlineData("password = Summer#2027", "begins a comment")]
    [InlineData("password = Summer#", "begins a comment")]
    [InlineData("password = Summer//2027", "begins a comment")]
    [InlineData("password = 'Summer 2027'", "single quote")]
    [InlineData("password = ‘Summer’", "typographic quote")]
    public void A_value_that_HOCON_would_change_is_refused_without_showing_it(string text, string problem)
    {
        var refusal = Assert.Throws<FormatException>(() => ConfigurationFiles.Parse(text));

        Assert.Contains(problem, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("Summer", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a = on# comment", "on")]
    [InlineData("a = on #comment", "on")]
    [InlineData("a = \"x#y\"#comment", "x#y")]
    [InlineData("a = it's", "it's")]
    public void An_unambiguous_comment_or_apostrophe_is_accepted(string text, string expected) =>
        Assert.Equal(expected, ConfigurationFiles.Parse(text).GetString("a"));

    [Fact]
    public void A_Windows_path_with_single_backslashes_is_refused()
    {
        var config = ConfigurationFiles.Parse("""kv-store.storage.directory = "data\temp\new" """)
            .WithFallback(TestNodes.ConfigOf(TestNodes.Alone));

        var mistake = Assert.Single(Assert.Throws<SettingsException>(() => NodeSettings.Read(config)).Mistakes);

        Assert.StartsWith("kv-store.storage.directory: has the control character", mistake, StringComparison.Ordinal);
    }

    [Fact]
    public void The_cluster_secret_keeps_its_line_break_because_access_keys_are_encrypted_with_it()
    {
        var config = ConfigurationFiles.Parse("""kv-store.cluster.secret = "a-secret-from-a-file\n" """)
            .WithFallback(TestNodes.ConfigOf(TestNodes.Alone));

        Assert.Equal("a-secret-from-a-file\n", NodeSettings.Read(config).Cluster.Secret);
    }

    [Fact]
    public void A_variable_with_a_single_underscore_after_the_prefix_is_refused()
    {
        var variables = new Dictionary<string, string>
        {
            ["KV_STORE_LISTENERS_RESP_PASSWORD"] = "correct-horse",
            ["KV_STORE_SERVICE_HOST"] = "192.0.2.1",
        };

        var refusal = Assert.Throws<SettingsException>(() => NodeConfiguration.Load(null, variables, []));

        Assert.EndsWith("Use KV_STORE__LISTENERS__RESP__PASSWORD", Assert.Single(refusal.Mistakes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_embedded_node_refuses_a_misspelled_setting()
    {
        var config = ConfigurationFiles.Parse($"""
            {TestNodes.Alone}
            akka.actor.provider = local
            kv-store.storage.in-memory = on
            kv-store.cluster.polcy = strong
            """);
        var system = ActorSystem.Create("shop", config.WithFallback(Kv.DefaultConfig()));
        try
        {
            var refusal = Assert.Throws<SettingsException>(() => Kv.Get(system));

            Assert.EndsWith("Use kv-store.cluster.policy", Assert.Single(refusal.Mistakes), StringComparison.Ordinal);
        }
        finally
        {
            await system.Terminate();
        }
    }
}
