using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace KvStore.Http.Api.OpenApi;

/// <summary>Serves the OpenAPI document. The first request generates it, so a node's start loads none of the generator.</summary>
internal static class OpenApiEndpoint
{
    public const string Path = "/openapi.json";

    public static void Map(IEndpointRouteBuilder routes)
    {
        // It takes a thread of its own, because requests run on the socket threads.
        var document = new Lazy<Task<byte[]>>(() => Task.Factory
            .StartNew(Generate, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap());
        routes.MapRead(Path, RouteRule.Read, async _ => Results.Bytes(await document.Value, ValueResponses.Json))
            .Returns(ResponseShape.Of<JsonElement>());

        Task<byte[]> Generate() => ApiDocument.Generate(
            routes.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>(),
            routes.ServiceProvider.GetRequiredService<IHostEnvironment>());
    }
}
