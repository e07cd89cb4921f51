using System.Text;
using KvStore.Cli.LocalCluster;

namespace KvStore.Cli;

/// <summary>kv up keeps the settings that a user has added to a node's file.</summary>
public sealed class NodeSettingsFileSpec : IDisposable
{
    private const string Password = "kv-store.listeners.resp.password = \"a long password\"\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;
    private readonly ClusterLayout _layout = ClusterLayout.New(3, portOffset: 0, hasTls: false);
    private readonly ClusterDirectory _directory;
    private readonly string _file;

    public NodeSettingsFileSpec()
    {
        _directory = ClusterDirectory.At(_folder);
        _directory.WriteNodeFiles(_layout);
        _file = _directory.ConfigFile(_layout.Nodes[0]);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("\n", false)]
    [InlineData("\r\n", true)]
    public void An_added_setting_survives_a_change_of_the_layout(string lineBreak, bool hasByteOrderMark)
    {
        var edited = (File.ReadAllText(_file) + Password).ReplaceLineEndings(lineBreak);
        File.WriteAllText(_file, edited, new UTF8Encoding(hasByteOrderMark));

        _directory.WriteNodeFiles(_layout with { Policy = "lww" });

        Assert.Contains("cluster.policy = lww", File.ReadAllText(_file), StringComparison.Ordinal);
        Assert.EndsWith(Password, File.ReadAllText(_file), StringComparison.Ordinal);
    }

    [Fact]
    public void A_joining_node_gets_the_added_settings_of_a_member()
    {
        File.AppendAllText(_file, Password);

        _directory.WriteNodeFiles(_layout.WithJoiningNode("127.0.0.1:4053", out var joining, site: null));

        Assert.EndsWith(Password, File.ReadAllText(_directory.ConfigFile(joining)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_write_leaves_the_file_as_it_was()
    {
        File.AppendAllText(_file, Password);
        var before = File.ReadAllText(_file);
        Directory.CreateDirectory($"{_file}.{Environment.ProcessId}");

        _directory.WriteNodeFiles(_layout);
        Assert.ThrowsAny<SystemException>(() => _directory.WriteNodeFiles(_layout with { Policy = "lww" }));

        Assert.Equal(before, File.ReadAllText(_file));
    }

    [Fact]
    public void A_setting_that_was_added_to_the_file_of_an_earlier_release_is_kept()
    {
        var generated = File.ReadAllLines(_file)[1..^1];
        File.WriteAllLines(_file, ["# Written by kv up. Every other setting has its default.", .. generated, Password.TrimEnd()]);

        _directory.WriteNodeFiles(_layout);

        Assert.EndsWith($"has the defaults.\n{Password}", File.ReadAllText(_file), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("# Written by kv up", "# Mine")]
    [InlineData("kv-store {", "kv-store {\n  listeners.resp.password = secret")]
    [InlineData("# Written", Password + "# Written")]
    [InlineData("# Add your", Password + "# Add my")]
    public void An_edit_that_would_be_overwritten_is_refused(string before, string after)
    {
        var edited = File.ReadAllText(_file).Replace(before, after, StringComparison.Ordinal);
        File.WriteAllText(_file, edited);

        var refusal = Assert.Throws<CliException>(() => _directory.WriteNodeFiles(_layout));

        Assert.StartsWith($"{_file} was edited", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(edited, File.ReadAllText(_file));
    }
}
