using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Backups.Full;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Keys;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Http.WebUi;
using KvStore.Http.WebUi.Responses;
using Microsoft.AspNetCore.Routing;
using static KvStore.Wire.ReportProtocol;

namespace KvStore.Listeners.Tests.Http;

/// <summary>The record that a route declares reads and writes what the nodes of release 0.5.0 have answered there.</summary>
public sealed class RecordedResponsesSpec : IDisposable
{
    /// <summary>Only the registers of earlier releases had a ballot. It is null in the recordings.</summary>
    private const string RemovedField = "ballot";

    /// <summary>That release has no change feeds.</summary>
    private const string NewRoutes = "/v1/changes";

    private static readonly Recording[] Recordings = [.. File.ReadLines(RecordingsFile()).Select(Parse)];

    /// <summary>The web UI's own converters only write.</summary>
    private static readonly JsonSerializerOptions WebUiOptions = ReadingIds(WebUiResponses.Options);

    private readonly ApiRoutes _routes = new();

    public void Dispose() => _routes.Dispose();

    [Fact]
    public void Each_response_is_written_again_with_the_same_fields_and_values_in_the_same_order() =>
        Assert.All(Recordings, recording =>
        {
            var type = RecordOf(recording);
            var options = typeof(ApiResponse).IsAssignableFrom(type) ? ApiJson.Options : WebUiOptions;

            var written = JsonSerializer.SerializeToNode(recording.Body.Deserialize(type, options), type, options);

            // Only a failed login has gained a field that is written even if it is null.
            if (type == typeof(LoginErrorResponse)) written!.AsObject().Remove("advice");
            var expected = recording.Body.ToJsonString().Replace($"\"{RemovedField}\":null,", "", StringComparison.Ordinal);
            Assert.Equal(expected, JsonNode.Parse(written!.ToJsonString())!.ToJsonString());
        });

    [Fact]
    public void Each_record_of_each_route_has_a_recording()
    {
        var recorded = Recordings.Select(one => (one.Method, PathOf(_routes.Find(one.Method, one.Url)), RecordOf(one)));
        var declared =
            from one in _routes.All
            where !PathOf(one.Route)!.StartsWith(NewRoutes, StringComparison.Ordinal)
            from type in ApiRoutes.RecordsOf(one.Route, 200).Concat(ApiRoutes.RecordsOf(one.Route, 300))
            select (one.Method, PathOf(one.Route), type);

        Assert.Empty(declared.Except(recorded).Select(missing => $"{missing}"));
    }

    [Theory]
    [InlineData("/v1/status", "members", "reachable", "false")]
    [InlineData("/v1/status", "backups", "stalled", "false")]
    [InlineData("/v1/status", "problems", "kind", "unreachable")]
    [InlineData("/v1/ring", "newcomers", "replaces", "")]
    [InlineData("/v1/ring?partitions=true", "members", "status", "joining")]
    [InlineData("/v1/ring/transfers", "images", "direction", "in")]
    [InlineData("/v1/accounts", "accounts", "enabled", "false")]
    public void The_recordings_have_what_a_quiet_cluster_lacks(string url, string list, string field, string value)
    {
        var items = Recordings.Where(one => one.Url == url && one.Status == 200).SelectMany(one => one.Body[list]!.AsArray());

        Assert.Contains(value, items.Select(item => $"{item![field]}"));
    }

    /// <summary>A route on keys has the same handler with and without a bucket.</summary>
    private static string? PathOf(RouteEndpoint? route) =>
        route?.RoutePattern.RawText!.Replace("/buckets/{bucket}", "", StringComparison.Ordinal);

    private Type RecordOf(Recording recording) => recording switch
    {
        { Status: 401 } => typeof(LoginErrorResponse),
        { Status: 409 } when recording.Body.ContainsKey("type") => typeof(WrongTypeResponse),
        { Status: >= 400 } => typeof(ErrorResponse),
        _ => recording.Url.Split('?')[0].Split('/') switch
        {
            [_, "page", "api", "cluster"] => typeof(ClusterResponse),
            [_, "page", "api", "slow-log"] => typeof(SlowLogResponse),
            [_, "page", "api", "keys"] => typeof(KeySearchResponse),
            [_, "page", "api", "report"] => typeof(Report),
            [_, "page", "api", "playground", _] => typeof(PlayResponse),
            _ => ApiRoutes.RecordsOf(_routes.Find(recording.Method, recording.Url)!, recording.Status).Single(),
        },
    };

    private static JsonSerializerOptions ReadingIds(JsonSerializerOptions writing)
    {
        var options = new JsonSerializerOptions(writing);
        options.Converters.Clear();
        foreach (var converter in BackupJson.Options.Converters) options.Converters.Add(converter);
        return options;
    }

    private static Recording Parse(string line)
    {
        var parts = line.Split(' ', 4);
        var status = int.Parse(parts[2], CultureInfo.InvariantCulture);
        return new Recording(parts[0], parts[1], status, JsonNode.Parse(parts[3])!.AsObject());
    }

    private static string RecordingsFile([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "Releases", "55845622", "Http", "responses");

    private sealed record Recording(string Method, string Url, int Status, JsonObject Body)
    {
        public override string ToString() => $"{Method} {Url} {Status}";
    }
}
