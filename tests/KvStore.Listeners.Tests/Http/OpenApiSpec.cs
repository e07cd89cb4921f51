using System.Text.Json;
using System.Text.Json.Nodes;
using KvStore.Http.Api.OpenApi;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Nodes;
using KvStore.Http.Contracts.Tables;
using Microsoft.OpenApi;

namespace KvStore.Listeners.Tests.Http;

/// <summary>Tests the OpenAPI document that a node serves.</summary>
public sealed class OpenApiSpec(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task The_document_is_valid()
    {
        var read = OpenApiDocument.Parse((await node.Get(OpenApiEndpoint.Path)).Body, "json");

        Assert.Empty(read.Diagnostic!.Errors.Concat(read.Diagnostic.Warnings));
        Assert.Equal(OpenApiSpecVersion.OpenApi3_1, read.Diagnostic.SpecificationVersion);
    }

    [Fact]
    public async Task It_lists_the_requests_of_the_manual_and_nothing_else() => Assert.Equal(
        HttpDocumentSpec.Listed().Order(StringComparer.Ordinal),
        OperationsIn(await Document()).Select(operation => operation.Request).Order(StringComparer.Ordinal));

    [Fact]
    public async Task Every_request_has_a_successful_response_and_every_JSON_response_has_its_fields()
    {
        var document = await Document();

        Assert.All(OperationsIn(document).Where(operation => operation.Request != $"GET {OpenApiEndpoint.Path}"), operation =>
        {
            var responses = operation.Json["responses"]!.AsObject();
            Assert.Contains(responses, response => response.Key is "200" or "204");
            var schemas = responses.Select(response => response.Value!["content"]?["application/json"]?["schema"]);
            Assert.All(schemas.OfType<JsonNode>(), schema => Assert.NotNull(Resolve(document, schema)["properties"]!["schema"]));
        });
    }

    [Fact]
    public async Task A_field_has_its_name_and_type_and_is_required_unless_a_release_omits_it()
    {
        var document = await Document();
        var schemas = document["components"]!["schemas"]!;

        var status = schemas[nameof(NodeStatus)]!;
        var member = Resolve(document, status["properties"]!["members"]!["items"]!);
        Assert.Equal("integer", $"{status["properties"]!["max_value"]!["type"]}");
        Assert.NotNull(member["properties"]!["slow_because"]);
        Assert.Null(member["properties"]!["will_own"]);
        var required = schemas[nameof(TableWriteResponse)]!["required"]!.AsArray();
        Assert.Equal(["outcome", "written", "kept"], required.GetValues<string>());
    }

    [Theory]
    [InlineData("POST /v1/ring/replace", "id! by!")]
    [InlineData("GET /v1/ring", "partitions")]
    [InlineData("POST /v1/keys/{key}", "key! hex timeout increment")]
    [InlineData("GET /v1/tables/{table}/items", "table! limit after consistent")]
    public async Task A_request_has_its_parameters(string request, string expected)
    {
        var operation = OperationsIn(await Document()).Single(one => one.Request == request);

        var names = operation.Json["parameters"]!.AsArray()
            .Select(one => $"{one!["name"]}{((bool?)one["required"] == true ? "!" : "")}");
        Assert.Equal(expected, string.Join(' ', names));
    }

    [Theory]
    [InlineData("GET /v1/keys/{key}", "If-None-Match", "200", "304")]
    [InlineData("PUT /v1/keys/{key}", "If-Match If-None-Match", "204", "412")]
    [InlineData("DELETE /v1/buckets/{bucket}/keys/{key}", "If-Match If-None-Match", "204", "412")]
    public async Task A_conditional_request_has_its_headers(string request, string conditions, string tagged, string unmet)
    {
        var operation = OperationsIn(await Document()).Single(one => one.Request == request).Json;

        var headers = operation["parameters"]!.AsArray().Where(one => $"{one!["in"]}" == "header");
        Assert.Equal(conditions, string.Join(' ', headers.Select(one => one!["name"])));
        Assert.NotNull(operation["responses"]![tagged]!["headers"]!["ETag"]);
        Assert.NotNull(operation["responses"]![unmet]);
    }

    [Fact]
    public async Task A_read_without_parameters_returns_the_record_that_its_route_declares()
    {
        using var api = new ApiRoutes();
        var answered = 0;
        foreach (var (_, route) in api.All.Where(one => one.Method == "GET" && one.Route.RoutePattern.Parameters.Count == 0))
        {
            var (status, _, body) = await node.Get(route.RoutePattern.RawText!);
            if (ApiRoutes.RecordsOf(route, status).SingleOrDefault() is not { } type) continue;
            var read = JsonSerializer.Deserialize(body, type, ApiJson.Options);
            Assert.True(JsonNode.DeepEquals(JsonNode.Parse(body), JsonSerializer.SerializeToNode(read, type, ApiJson.Options)));
            answered++;
        }
        Assert.InRange(answered, 15, int.MaxValue);
    }

    private static IEnumerable<(string Request, JsonNode Json)> OperationsIn(JsonNode document) =>
        from path in document["paths"]!.AsObject()
        from operation in path.Value!.AsObject()
        select ($"{operation.Key.ToUpperInvariant()} {path.Key}", operation.Value!);

    private static JsonNode Resolve(JsonNode document, JsonNode schema) =>
        schema["$ref"] is { } reference ? document["components"]!["schemas"]![$"{reference}".Split('/')[^1]]! : schema;

    private async Task<JsonNode> Document() => JsonNode.Parse((await node.Get(OpenApiEndpoint.Path)).Body)!;
}
