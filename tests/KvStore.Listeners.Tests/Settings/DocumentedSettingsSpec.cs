using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;
using KvStore.Server.Settings;

namespace KvStore.Listeners.Tests.Settings;

/// <summary>Checks that a node accepts every settings file in the documentation, and that of the image.</summary>
public sealed partial class DocumentedSettingsSpec : IDisposable
{
    private static readonly string Root = Path.GetFullPath(Path.Combine(Here(), "..", "..", ".."));
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-shown-").FullName;
    private readonly TestAuthority _authority = new("authority");

    /// <summary>The location of each file: a page and the number of the block in it, or a path.</summary>
    public static TheoryData<string, int> Places
    {
        get
        {
            var places = new TheoryData<string, int> { { "docker/node.conf", 0 }, { "docker/development.conf", 0 } };
            foreach (var page in Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
                .Order(StringComparer.Ordinal))
                foreach (var (number, block) in Blocks(page).Index())
                    if (Setting().IsMatch(block)) places.Add(Path.GetRelativePath(Root, page), number);
            return places;
        }
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void The_manual_has_settings_examples_to_check() => Assert.True(Places.Count > 3);

    [Theory]
    [MemberData(nameof(Places))]
    public void The_settings_examples_in_the_manual_are_valid(string page, int number)
    {
        var path = Path.Combine(Root, page);
        var shown = page.EndsWith(".md", StringComparison.Ordinal) ? Blocks(path).ElementAt(number) : File.ReadAllText(path);
        var file = Path.Combine(_folder, "node.conf");
        File.WriteAllText(file, WithCertificates(shown));
        var isWhole = shown.Contains("members", StringComparison.Ordinal) || shown.Contains("seeds", StringComparison.Ordinal);
        // The image gets its passwords from the environment.
        string[] passwords = page.StartsWith("docker/", StringComparison.Ordinal) ? ["RESP", "HTTP"] : [];
        var environment = passwords.Select(
            listener => KeyValuePair.Create($"KV_STORE__LISTENERS__{listener}__PASSWORD", "secret"));
        var configuration = NodeConfiguration.Load(file, environment, isWhole ? [] : ["kv-store.cluster.seeds=192.0.2.11:4053"]);
        using var keys =
            RemotingKeys.AreWanted(configuration.Settings) ? new RemotingKeys(configuration.Settings, _folder) : null;
        var reader = (keys is null ? configuration : configuration.With(keys.Settings)).NewReader();
        TlsSettings.Read(reader, _folder);
        NodeSettings.Read(reader);
        ListenerSettings.Read(reader);
        ProcessSettings.Read(reader);
        reader.ThrowIfAny();
    }

    /// <summary>Creates the certificate files that the settings name.</summary>
    private string WithCertificates(string shown)
    {
        _authority.Issue(_folder, "made");
        return PemFile().Replace(shown, match =>
        {
            var ending = match.Groups[1].Value switch { "certificate" => "made.pem", "key" => "made.key", _ => "made.ca.pem" };
            return $"{match.Groups[1].Value} = \"{ending}\"";
        });
    }

    private static IEnumerable<string> Blocks(string page) =>
        Fence().Matches(File.ReadAllText(page)).Select(match => match.Groups[1].Value);

    private static string Here([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;

    [GeneratedRegex("^```[a-z]*\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    /// <summary>Matches the start of a settings block.</summary>
    [GeneratedRegex(@"\A(kv-store|akka|petabridge)\b[\w.\-]* *[={]")]
    private static partial Regex Setting();

    [GeneratedRegex(@"\b(certificate|key|ca) = ""[^""]+""")]
    private static partial Regex PemFile();
}
