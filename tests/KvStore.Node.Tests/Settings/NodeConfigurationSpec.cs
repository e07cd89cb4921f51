using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

public sealed class NodeConfigurationSpec : IDisposable
{
    private const string Member = "6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-settings-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_command_line_wins_over_the_environment_and_that_over_the_file_and_that_over_the_default()
    {
        var file = Write("n.conf", "kv-store.quorum { n = 5, r = 5, w = 5 }");
        var config =
            Load(file, new() { ["KV_STORE__QUORUM__R"] = "4", ["KV_STORE__QUORUM__W"] = "4" }, "kv-store.quorum.w=3").Settings;
        Assert.Equal(
            (5, 4, 3, 256),
            (config.GetInt("kv-store.quorum.n"), config.GetInt("kv-store.quorum.r"), config.GetInt("kv-store.quorum.w"),
                config.GetInt("kv-store.cluster.partitions")));
    }

    [Fact]
    public void A_cluster_in_containers_is_configured_by_the_variables_that_Akka_users_know()
    {
        var config = Load(null, new()
        {
            ["CLUSTER_IP"] = "10.0.0.7",
            ["CLUSTER_PORT"] = "4055",
            ["CLUSTER_SEEDS"] = "[\"akka.tcp://kv@seed:4053\", other:4054]",
            ["AKKA__COORDINATED_SHUTDOWN__EXIT_CLR"] = "on",
            ["AKKA__CLUSTER__ROLES__1"] = "fast",
            ["AKKA__CLUSTER__ROLES__0"] = "storage",
            ["KV_STORE__NODE__RACK"] = "",
            ["PATH"] = "no setting",
        }).Settings;
        Assert.Equal(
            ("10.0.0.7", 4055),
            (config.GetString("akka.remote.dot-netty.tcp.hostname"), config.GetInt("akka.remote.dot-netty.tcp.port")));
        Assert.Equal(["seed:4053", "other:4054"], config.GetStringList("kv-store.cluster.seeds"));
        Assert.True(config.GetBoolean("akka.coordinated-shutdown.exit-clr"));
        Assert.Equal(["storage", "fast"], config.GetStringList("akka.cluster.roles"));
    }

    [Fact]
    public void Every_error_is_listed_with_its_location()
    {
        Write("shared.conf", $"""
            # members of all nodes
            kv-store.cluster.members = ["{Member}"]

            kv-store.quorum.sloppy = perhaps
            """);
        var file = Write("n.conf", """
            include "shared.conf"
            kv-store {
              quorum { n = 3
                r = 9 }   // more than there are
              storage.syncc = group
              links { gather = "100ms", batch-itms = 5 }
              timeouts = 5s
              doors { http.port = 8080, other.port = 8081 }
              storage.gather-bytes = 1 MiB
            }
            """);
        var problem = Mistakes(file, new() { ["KV_STORE__LIMITS__REQUESTS_IN_FLIGHT"] = "0" }, "kv-store.node.idd=1");
        string[] expected =
        [
            "shared.conf:4: kv-store.quorum.sloppy: cannot be read",
            "n.conf:4: kv-store.quorum.r: is 9, and cannot be more than n, which is 3",
            "n.conf:5: kv-store.storage.syncc: is not a setting. Use kv-store.storage.sync",
            "n.conf:6: kv-store.links.batch-itms: is not a setting. Use kv-store.links.batch-items",
            "n.conf:7: kv-store.timeouts: is a section, not a value",
            "n.conf:8: kv-store.doors.http.port: is not a setting. Use kv-store.listeners.http.port",
            "n.conf:8: kv-store.doors.other.port: is not a setting. hocon/reference.conf has all settings",
            "n.conf:9: kv-store.storage.gather-bytes: is not a setting. hocon/reference.conf has all settings",
            "environment variable KV_STORE__LIMITS__REQUESTS_IN_FLIGHT: kv-store.limits.requests-in-flight: 0 is out of range",
            "--set kv-store.node.idd: kv-store.node.idd: is not a setting. Use kv-store.node.id",
        ];
        foreach (var mistake in expected)
            Assert.True(
                problem.Mistakes.Any(found => found.StartsWith(mistake, StringComparison.Ordinal)),
                $"'{mistake}' is not among\n{problem.Message}");
    }

    [Fact]
    public void An_address_beyond_this_machine_is_refused_with_the_variable_that_names_it() =>
        Assert.Contains(
            "environment variable CLUSTER_IP: akka.remote.dot-netty.tcp.hostname: '0.0.0.0' is not loopback",
            Mistakes(Write("n.conf", $"kv-store.cluster.members = [\"{Member}\"]"), new() { ["CLUSTER_IP"] = "0.0.0.0" }).Message,
            StringComparison.Ordinal);

    /// <summary>Kubernetes sets CLUSTER_PORT like this in every pod if there is a service named "cluster".</summary>
    [Fact]
    public void An_invalid_port_is_listed_with_the_variable_that_names_it() =>
        Assert.Contains(
            "environment variable CLUSTER_PORT: akka.remote.dot-netty.tcp.port: 'tcp://10.96.0.5:4053' is not a port",
            Mistakes(Write("n.conf", ""), new() { ["CLUSTER_PORT"] = "tcp://10.96.0.5:4053" }).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("CLUSTER_PORT_4053_TCP")]
    [InlineData("CLUSTER_PORT_4053_TCP", "AKKA__REMOTE__DOT_NETTY__TCP__PORT=4055")]
    public void CLUSTER_PORT_set_by_a_Kubernetes_service_is_ignored_with_a_notice(string companion, string own = "X=")
    {
        const string service = "tcp://10.96.0.5:4053";
        var configuration = Load(
            null, new() { ["CLUSTER_PORT"] = service, [companion] = service, [own.Split('=')[0]] = own.Split('=')[1] });
        Assert.Equal(own == "X=" ? 4053 : 4055, configuration.Settings.GetInt("akka.remote.dot-netty.tcp.port"));
        Assert.Contains(
            "CLUSTER_PORT: 'tcp://10.96.0.5:4053' is the address of a service", Assert.Single(configuration.Remarks),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Variables_may_be_written_in_small_letters_but_not_in_both_ways_with_two_values()
    {
        Assert.Equal(
            1,
            Load(null, new() { ["kv_store__quorum__r"] = "1", ["KV_STORE__QUORUM__R"] = "1" })
                .Settings.GetInt("kv-store.quorum.r"));
        Assert.Equal(
            ["environment variables KV_STORE__QUORUM__R and kv_store__quorum__r: "
                + "are the same setting with two values. Unset one"],
            Assert.Throws<SettingsException>(
                () => Load(null, new() { ["kv_store__quorum__r"] = "1", ["KV_STORE__QUORUM__R"] = "2" })).Mistakes);
    }

    [Fact]
    public void An_empty_configuration_lists_what_a_node_needs()
    {
        var reader = Load(null, []).NewReader();
        NodeSettings.Read(reader);
        Assert.StartsWith(
            "kv-store.cluster.members: is empty", Assert.Single(Assert.Throws<SettingsException>(reader.ThrowIfAny).Mistakes),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("correct horse # {battery: staple}", "correct horse # {battery: staple}")]
    [InlineData("\"  quoted \"", "  quoted ")]
    [InlineData(" c:\\data", "c:\\data")]
    public void A_text_on_the_command_line_needs_no_quotes(string given, string expected) =>
        Assert.Equal(expected, Load(null, [], $"kv-store.cluster.secret={given}").NewReader().Text("kv-store.cluster.secret"));

    [Theory]
    [InlineData("[\"a@h:1\", \"b@h:2\"]")]
    [InlineData("[a@h:1, b@h:2]")]
    [InlineData("a@h:1,b@h:2")]
    public void A_list_needs_neither_quotes_nor_brackets_outside_a_file(string given)
    {
        Assert.Equal(
            ["a@h:1", "b@h:2"],
            Load(null, [], $"kv-store.cluster.members={given}").NewReader().Texts("kv-store.cluster.members"));
        Assert.Equal(["a@h:1", "b@h:2"],
            Load(null, new() { ["KV_STORE__CLUSTER__MEMBERS"] = given }).NewReader().Texts("kv-store.cluster.members"));
    }

    [Fact]
    public void A_key_that_resembles_no_setting_is_reported_as_unknown() =>
        Assert.Contains(
            "n.conf:1: kv-store.colour: is not a setting. hocon/reference.conf has all settings",
            Mistakes(Write("n.conf", "kv-store.colour = blue")).Message, StringComparison.Ordinal);

    [Fact]
    public void A_section_name_close_to_ours_is_reported_as_a_typo() =>
        Assert.Contains("n.conf:2: kvstore: is not a section. Use kv-store",
            Mistakes(Write("n.conf", "\nkvstore { quorum.r = 1 }")).Message, StringComparison.Ordinal);

    [Fact]
    public void Settings_of_the_actor_runtime_are_not_validated_by_the_node()
    {
        var file = Write("n.conf", $$"""
            kv-store.cluster.members = ["{{Member}}"]
            kv-store.storage.reader-dispatcher.throughput = 7
            akka.whatever = 1
            """);
        var reader = Load(file, []).NewReader();
        NodeSettings.Read(reader);
        reader.ThrowIfAny();
    }

    [Fact]
    public void All_HOCON_syntax_errors_are_reported_at_once_with_their_locations()
    {
        var file = Write("n.conf", "kv-store { quorum.r = 1");
        var problem = Assert.Throws<SettingsException>(() => Load(file, [], "kv-store.quorum.r", "kv-store.quorum.w={"));
        Assert.Contains(problem.Mistakes, mistake =>
            mistake.StartsWith("--set kv-store.quorum.r: is not of the form PATH=VALUE", StringComparison.Ordinal));
        Assert.Contains(problem.Mistakes, mistake =>
            mistake.StartsWith("--set kv-store.quorum.w: kv-store.quorum.w: cannot be", StringComparison.Ordinal));
        Assert.Contains(problem.Mistakes, mistake => mistake.Contains("n.conf", StringComparison.Ordinal));
    }

    [Fact]
    public void The_banner_names_the_sources_of_the_settings() =>
        Assert.Equal("1 of the command line, 2 environment variables, n.conf",
            Load(
                Write("n.conf", "kv-store.quorum.r = 1"), new() { ["CLUSTER_IP"] = "127.0.0.1", ["CLUSTER_PORT"] = "1" },
                "kv-store.quorum.w=1").Sources);

    private static SettingsException Mistakes(string file, Dictionary<string, string>? environment = null, params string[] given)
    {
        var reader = Load(file, environment ?? [], given).NewReader();
        NodeSettings.Read(reader);
        return Assert.Throws<SettingsException>(reader.ThrowIfAny);
    }

    private static NodeConfiguration Load(string? file, Dictionary<string, string> environment, params string[] given) =>
        NodeConfiguration.Load(file, environment, given);

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
