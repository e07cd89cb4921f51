using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Akka.Actor;
using KvStore.Http.Api;
using KvStore.Http.Api.Accounts;
using KvStore.Redis.Server;
using KvStore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Checks that docs/reference/http-api.md lists every route of the HTTP listener.</summary>
public sealed partial class HttpDocumentSpec
{
    /// <summary>The route of the metrics exporter package, which NodeHost maps.</summary>
    private const string Metrics = "GET /metrics";

    private const string AnyBucket = "[/buckets/{bucket}]";

    [Fact]
    public async Task The_manual_lists_every_request_that_a_node_takes()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRouting().AddSingleton(new RespConnections(max: 1));
        builder.WebHost.UseKestrelCore();
        await using var app = builder.Build();
        // No request is sent, so the routes need no node.
        AccountEndpoints.Map(app, null!);
        RestoreEndpoints.Map(app, null!, null!);
        TableEndpoints.Map(app, null!, null!, null!);
        JournalEndpoints.Map(app, null!);
        RingEndpoints.Map(app, null!);
        BucketEndpoints.Map(app, null!);
        CheckpointEndpoints.Map(app, null);
        StatusEndpoints.Map(app, null!, Address.Parse("akka.tcp://kv@127.0.0.1:4053"));
        ValueEndpoints.Map(app, null!);
        var routes =
            from route in ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
            from method in route.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods
            where method != "HEAD"
            select $"{method} {route.RoutePattern.RawText!.Replace("**", "", StringComparison.Ordinal)}";
        Assert.Equal(routes.Append(Metrics).Order(StringComparer.Ordinal), Listed().Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> Listed() =>
        from line in File.ReadLines(Document())
        where line.StartsWith("| `", StringComparison.Ordinal)
        from request in Request().Matches(line.Split('|')[1])
        from form in request.Groups[1].Value.Split(AnyBucket) is [var start, var end]
            ? [start + end, start + AnyBucket[1..^1] + end]
            : new[] { request.Groups[1].Value }
        select form;

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "reference", "http-api.md");

    [GeneratedRegex("`([A-Z]+ /[^`]*)`")]
    private static partial Regex Request();
}
