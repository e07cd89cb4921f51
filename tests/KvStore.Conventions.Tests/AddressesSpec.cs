using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Keeps the addresses that are not actors few, documented and free of meaning (ARCHITECTURE.md).</summary>
public sealed class AddressesSpec
{
    private const string Folder = "src/KvStore.Node/Runtime/Addresses";
    private const int MaxAddresses = 10;

    private static IEnumerable<string> Names =>
        Repository.FilesUnder(Folder, ".cs").Select(file => Path.GetFileNameWithoutExtension(file));

    [Fact]
    public void Only_one_folder_derives_from_the_internal_class_of_Akka() => Repository.AssertNone(
        FilesMatching("MinimalActorRef").Except(Repository.FilesUnder(Folder, ".cs")), "Use a ReplyAddress or a TaggedRef in:");

    [Fact]
    public void The_addresses_are_few_and_each_is_documented()
    {
        var architecture = Repository.Text("ARCHITECTURE.md");
        Assert.InRange(Names.Count(), 1, MaxAddresses);
        Assert.All(Names, name => Assert.Contains($"| `{name}` |", architecture, StringComparison.Ordinal));
    }

    [Fact]
    public void No_code_tests_the_type_of_an_address() => Repository.AssertNone(
        FilesMatching($@"\b(is|is not|as|case) ({string.Join('|', Names)}|RemoteActorRef|LocalActorRef|IRemoteRef)\b(?!\.)"),
        "Put the fact into the message or its envelope in:");

    private static IEnumerable<string> FilesMatching(string pattern) =>
        Repository.FilesUnder("src", ".cs").Where(file => Regex.IsMatch(Repository.Text(file), pattern));
}
