using System.Reflection;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Outcomes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.AspNetCore.Routing;
using Microsoft.OpenApi;

namespace KvStore.Http.Api.OpenApi;

/// <summary>
/// One method of a route, as the generator sees it. The generator skips handlers that ASP.NET does not compile, and cannot know
/// the parameters that a handler reads itself, so it gets a copy of the route with what the node knows. Immutable.
/// </summary>
internal sealed class ApiOperation(RouteEndpoint route)
{
    public const string LoginScheme = "basic";

    /// <summary>Stands for every handler. It has no parameters and no result from which the generator could infer any.</summary>
    private static readonly MethodInfo NoHandler = new Action(static () => { }).Method;

    private RouteRule Rule => route.Metadata.GetRequiredMetadata<RouteRule>();

    private IReadOnlyList<RequestShape> Bodies => route.Metadata.GetOrderedMetadata<RequestShape>();

    /// <summary>Returns a copy for each method but HEAD, and none for a route that declares no response.</summary>
    public static IEnumerable<Endpoint> EndpointsOf(RouteEndpoint route)
    {
        if (route.Metadata.GetMetadata<ResponseShape>() is null) return [];
        var methods = route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? [HttpMethods.Get];
        return methods.Where(method => !HttpMethods.IsHead(method)).Select(new ApiOperation(route).CopyFor);
    }

    public static Task Describe(
        OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancelled) =>
        context.Description.ActionDescriptor.EndpointMetadata.OfType<ApiOperation>().Single()
            .Complete(operation, context, cancelled);

    private static ProducesResponseTypeMetadata MetadataOf(ResponseShape shape) =>
        new(shape.Status, shape.Body ?? typeof(void), shape.ContentType is null ? [] : [shape.ContentType]);

    private static JsonSchemaType SchemaTypeOf(Type type) => Type.GetTypeCode(type) switch
    {
        TypeCode.Boolean => JsonSchemaType.Boolean,
        TypeCode.String => JsonSchemaType.String,
        _ => JsonSchemaType.Integer,
    };

    private static OpenApiParameter ParameterOf(string name, ParameterLocation place, Type type, bool isRequired) => new()
    {
        Name = name,
        In = place,
        Required = isRequired,
        Schema = new OpenApiSchema { Type = SchemaTypeOf(Nullable.GetUnderlyingType(type) ?? type) },
    };

    private Endpoint CopyFor(string method)
    {
        var responses = route.Metadata.GetOrderedMetadata<ResponseShape>().Distinct().ToList();
        if (Rule.Role is not null) responses.Add(ResponseShape.Of<LoginErrorResponse>(StatusCodes.Status401Unauthorized));
        object[] metadata =
            [this, NoHandler, new HttpMethodMetadata([method]), new TagsAttribute(Tag()), .. responses.Select(MetadataOf)];
        return new RouteEndpoint(
            route.RequestDelegate!, route.RoutePattern, route.Order, new EndpointMetadataCollection(metadata), route.DisplayName);
    }

    /// <summary>Returns the subject of the path. The routes on a bucket's keys join those of the default bucket.</summary>
    private string Tag() => route.RoutePattern.RawText!.Split('/') switch
    {
        [_, "v1", "buckets", _, "changes", ..] => "changes",
        [_, "v1", "buckets", _, var kind, _] => kind,
        [_, "v1", var subject, ..] => subject,
        _ => "node",
    };

    private async Task Complete(
        OpenApiOperation operation, OpenApiOperationTransformerContext context, CancellationToken cancelled)
    {
        operation.Parameters = [.. Parameters()];
        route.Metadata.GetMetadata<ConditionHeaders>()?.AddTo(operation);
        if (Rule.Role is { } role)
        {
            operation.Description = $"Needs the role {role.Name()}{(Rule.AllowsOwner ? ", or the account itself" : "")}.";
            var login = new OpenApiSecuritySchemeReference(LoginScheme, context.Document);
            // A port without a password also admits a request without a login.
            operation.Security = [new OpenApiSecurityRequirement { [login] = [] }, []];
            operation.Responses!["default"] = new OpenApiResponse
            {
                Description = "The request has failed.",
                Content = await ContentOf([RequestShape.Of<ErrorResponse>()], context, cancelled),
            };
        }
        if (Bodies.Count > 0)
            operation.RequestBody = new OpenApiRequestBody { Content = await ContentOf(Bodies, context, cancelled) };
    }

    private static async Task<Dictionary<string, IOpenApiMediaType>> ContentOf(
        IEnumerable<RequestShape> bodies, OpenApiOperationTransformerContext context, CancellationToken cancelled)
    {
        var content = new Dictionary<string, IOpenApiMediaType>();
        foreach (var (type, contentType) in bodies)
        {
            var schema = await context.GetOrCreateSchemaAsync(type, parameterDescription: null, cancelled);
            context.Document!.AddComponent<IOpenApiSchema>(type.Name, schema);
            content[contentType] = new OpenApiMediaType { Schema = new OpenApiSchemaReference(type.Name, context.Document) };
        }
        return content;
    }

    private IEnumerable<OpenApiParameter> Parameters()
    {
        foreach (var segment in route.RoutePattern.Parameters)
            yield return ParameterOf(segment.Name, ParameterLocation.Path, typeof(string), isRequired: true);

        var nullability = new NullabilityInfoContext();
        var bound = IgnoredInput.BoundArgumentsOf(route).ToDictionary(argument => argument.Name!);
        foreach (var name in IgnoredInput.ParametersOf(route, Rule))
        {
            var argument = bound.GetValueOrDefault(name);
            var isRequired = argument is not null && nullability.Create(argument).ReadState == NullabilityState.NotNull;
            yield return ParameterOf(name, ParameterLocation.Query, argument?.ParameterType ?? typeof(string), isRequired);
        }
    }
}
