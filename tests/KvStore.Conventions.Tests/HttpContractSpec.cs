using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Only the contract names the fields of the HTTP API, so that the compiler checks kv against the nodes.</summary>
public sealed partial class HttpContractSpec
{
    [Fact]
    public void Kv_reads_no_field_of_a_response_by_its_name() =>
        Repository.AssertNone(
            from file in Repository.FilesUnder("src/KvStore.Cli", ".cs")
            from found in FieldsByNameIn(Repository.Text(file))
            select $"{file}: {found}",
            "Read the response into its record in KvStore.Http.Contracts:");

    [Fact]
    public void A_node_returns_no_anonymous_object() =>
        Repository.AssertNone(
            from project in (string[])["src/KvStore.Http", "src/KvStore.Ports"]
            from file in Repository.FilesUnder(project, ".cs")
            where !file.Contains("/Palettes/", StringComparison.Ordinal) && AnonymousObject().IsMatch(Repository.Text(file))
            select file,
            "Declare a record in KvStore.Http.Contracts, or for the web UI in WebUi/Responses:");

    [Theory]
    [InlineData("""status.GetProperty("node_id")""", true)]
    [InlineData("status.TryGetProperty(name, out var value)", true)]
    [InlineData("""ring.Items("members")""", true)]
    [InlineData("""reply.Member("epoch")""", true)]
    [InlineData("""Json.AsReceived(reply)["outcome"]""", true)]
    [InlineData("""match.Groups["date"]""", false)]
    [InlineData("""table.MemberText("TableStatus")""", false)]
    [InlineData("""Json.AsReceived(reply); new TextTable(["node"])""", false)]
    public void A_field_by_name_is_found_however_it_is_read(string code, bool isFound) =>
        Assert.Equal(isFound, FieldsByNameIn(code).Any());

    private static IEnumerable<string> FieldsByNameIn(string code)
    {
        IEnumerable<Match> indexers = UsesJsonNodes().IsMatch(code) ? Indexer().Matches(code) : Array.Empty<Match>();
        return Reader().Matches(code).Concat(indexers).Select(found => found.Value);
    }

    /// <summary>The API's fields are in lower case. The members of DynamoDB's JSON begin with a capital.</summary>
    [GeneratedRegex("""GetProperty\((?!"[A-Z])|\.(Text|Number|Is|Flag|Items|Member|MemberText|Elements)\("[a-z_0-9]+"\)""")]
    private static partial Regex Reader();

    [GeneratedRegex("""[\w)!?]\["[a-z_0-9]+"\]""")]
    private static partial Regex Indexer();

    [GeneratedRegex("JsonNode|JsonObject|AsReceived")]
    private static partial Regex UsesJsonNodes();

    [GeneratedRegex(@"\bnew\s*\{")]
    private static partial Regex AnonymousObject();
}
