using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

public sealed class RenamedSettingsSpec : IDisposable
{
    private const string Former = "kv-store.doors.resp.port", Current = "kv-store.listeners.resp.port";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-settings-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Only_the_current_names_have_defaults() =>
        Assert.All(RenamedSettings.All, name => Assert.Equal(
            (false, true),
            (ConfigurationFiles.Reference.HasPath(name.Former), ConfigurationFiles.Reference.HasPath(name.Current))));

    [Fact]
    public void An_embedded_node_reads_every_former_name()
    {
        var former = Read("""
            node.max-level = 3, storage.gather-bytes = 2 MiB, links { gather = 7ms, greet-every = 3s }, hints.at-once = 5
            anti-entropy { at-once = 3, second-look = 9s, keeper-interval = 1h }
            """);
        var current = Read("""
            node.max-cluster-version = 3, storage.batch-bytes = 2 MiB, links { linger = 7ms, handshake-interval = 3s }
            hints.in-flight-per-node = 5, anti-entropy { max-concurrent = 3, recheck-after = 9s, maintenance-interval = 1h }
            """);
        Assert.Equal(current, former);
        Assert.All(former.Zip(Read("")), part => Assert.NotEqual(part.Second, part.First));

        static object?[] Read(string given)
        {
            var settings = NodeSettings.Read(ConfigurationFiles.Parse($"kv-store {{ cluster.seeds = [\"a:1\"]\n{given}\n}}")
                .WithFallback(Kv.DefaultConfig()));
            return [settings.Cluster.MaxLevel, settings.Storage, settings.Links, settings.Hints, settings.AntiEntropy];
        }
    }

    [Theory]
    [InlineData(Former, Current)]
    [InlineData(Current, Former)]
    public void Precedence_does_not_depend_on_the_name(string one, string other)
    {
        Assert.Equal(2, Port($"{one} = 1\n{other} = 2", []));
        Assert.Equal(2, Port($"{one} = 1", new() { [VariableOf(other)] = "2" }));
        Assert.Equal(2, Port("", new() { [VariableOf(one)] = "1" }, $"{other}=2"));
        Assert.Equal(2, Port("", [], $"{one}=1", $"{other}=2"));
    }

    [Fact]
    public void An_error_names_the_setting_as_it_was_written() =>
        Assert.StartsWith(
            $"n.conf:1: {Former}: cannot be read",
            Assert.Single(Assert.Throws<SettingsException>(() => Port($"{Former} = many", [])).Mistakes),
            StringComparison.Ordinal);

    [Fact]
    public void Two_variables_that_disagree_are_refused() =>
        Assert.Contains(
            "are the same setting with two values",
            Assert.Throws<SettingsException>(() => Port("", new() { [VariableOf(Former)] = "1", [VariableOf(Current)] = "2" }))
                .Message,
            StringComparison.Ordinal);

    private static string VariableOf(string path) =>
        path.Replace('-', '_').Replace(".", "__", StringComparison.Ordinal).ToUpperInvariant();

    private int Port(string text, Dictionary<string, string> environment, params string[] given)
    {
        var file = Path.Combine(_folder, "n.conf");
        File.WriteAllText(file, text);
        var reader = NodeConfiguration.Load(file, environment, given).NewReader();
        var port = reader.Int(Current, 0, ushort.MaxValue);
        reader.ThrowIfAny();
        return port;
    }
}
