using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using KvStore.Backups.Full;
using KvStore.Http.Contracts;
using KvStore.Ports;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.OpenApi;

namespace KvStore.Http.Api.OpenApi;

/// <summary>
/// Generates the OpenAPI document of the routes that declare their responses (<see cref="RouteShapes"/>). The generator gets
/// services of its own, so it changes nothing in the host that serves the routes.
/// </summary>
internal static class ApiDocument
{
    private const string Name = "v1";

    /// <summary>Many tools do not read a later version yet.</summary>
    private const OpenApiSpecVersion SpecVersion = OpenApiSpecVersion.OpenApi3_1;

    public static async Task<byte[]> Generate(IEnumerable<RouteEndpoint> routes, IHostEnvironment environment)
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddRouting();
        services.AddSingleton(environment);
        services.AddSingleton<EndpointDataSource>(new DefaultEndpointDataSource(routes.SelectMany(ApiOperation.EndpointsOf)));
        services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.PropertyNamingPolicy = ApiJson.Options.PropertyNamingPolicy;
            json.SerializerOptions.RespectRequiredConstructorParameters = true;
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict;
            foreach (var converter in BackupJson.Options.Converters) json.SerializerOptions.Converters.Add(converter);
        });
        services.AddOpenApi(Name, Configure);
        await using var provider = services.BuildServiceProvider();
        var document = await provider.GetRequiredKeyedService<IOpenApiDocumentProvider>(Name).GetOpenApiDocumentAsync();
        using var bytes = new MemoryStream();
        await document.SerializeAsJsonAsync(bytes, SpecVersion);
        return bytes.ToArray();
    }

    private static void Configure(OpenApiOptions options)
    {
        options.OpenApiVersion = SpecVersion;
        options.CreateSchemaReferenceId = SchemaNameOf;
        options.AddSchemaTransformer(ConvertedSchemas.Describe);
        options.AddOperationTransformer(ApiOperation.Describe);
        options.AddDocumentTransformer((document, _, _) =>
        {
            Introduce(document);
            return Task.CompletedTask;
        });
    }

    /// <summary>Several responses have a nested type of the same name, such as Member.</summary>
    private static string? SchemaNameOf(JsonTypeInfo type) =>
        OpenApiOptions.CreateDefaultSchemaReferenceId(type) is { } name ? type.Type.DeclaringType?.Name + name : null;

    private static void Introduce(OpenApiDocument document)
    {
        document.Info = new OpenApiInfo
        {
            Title = "KvStore HTTP API",
            Version = Release.Version,
            Description = "docs/reference/http-api.md in the manual explains the requests and their fields.",
        };
        var basic = new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "basic" };
        document.AddComponent<IOpenApiSecurityScheme>(ApiOperation.LoginScheme, basic);
    }
}
