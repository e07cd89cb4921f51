using System.Text;
using KvStore.Node.Settings;

namespace KvStore.Node.Tests.Settings;

/// <summary>A settings file has the same meaning whichever editor saved it.</summary>
public sealed class SettingsTextSpec : IDisposable
{
    private const string Settings = "# für alle\nkv-store {\n  node.rack = \"Käfig 7\"\n  quorum.r = 1 }\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv settings ").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    public static TheoryData<string, Encoding> Encodings => new()
    {
        { "UTF-8", new UTF8Encoding(false) },
        { "UTF-8 with a byte-order mark", new UTF8Encoding(true) },
        { "UTF-16", new UnicodeEncoding(bigEndian: false, byteOrderMark: true) },
        { "UTF-16, the other way round", new UnicodeEncoding(bigEndian: true, byteOrderMark: true) },
    };

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Settings_are_read_in_any_Unicode_encoding_and_with_any_line_endings(string what, Encoding encoding)
    {
        var file = Path.Combine(_folder, "my node.conf");
        foreach (var end in (string[])["\n", "\r\n", "\r"])
        {
            File.WriteAllText(file, Settings.ReplaceLineEndings(end), encoding);
            var configuration = NodeConfiguration.Load(file, [], []);
            Assert.True(configuration.NewReader().Text("kv-store.node.rack") == "Käfig 7", what);
            Assert.Equal("my node.conf:4", configuration.Where("kv-store.quorum.r"));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void UTF_16_without_a_byte_order_mark_is_an_error(bool isBigEndian)
    {
        var file = Path.Combine(_folder, "n.conf");
        File.WriteAllText(file, Settings, new UnicodeEncoding(isBigEndian, byteOrderMark: false));
        Assert.EndsWith("like UTF-16 without a byte order mark. Save the file as UTF-8",
            Assert.Single(Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, [], [])).Mistakes),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_legacy_encoding_is_accepted_in_a_comment_and_an_error_in_a_setting()
    {
        var file = Path.Combine(_folder, "n.conf");
        File.WriteAllText(file, "# für alle\nkv-store.quorum.r = 1", Encoding.Latin1);
        Assert.Equal(1, NodeConfiguration.Load(file, [], []).Settings.GetInt("kv-store.quorum.r"));
        File.WriteAllText(file, Settings, Encoding.Latin1);
        Assert.EndsWith("is not UTF-8. Save the file as UTF-8",
            Assert.Single(Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, [], [])).Mistakes),
            StringComparison.Ordinal);
    }
}
