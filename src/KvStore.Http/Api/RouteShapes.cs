using KvStore.Http.Contracts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>
/// Declares the bodies of a route for the OpenAPI document. ASP.NET's own metadata would also make routing refuse a
/// request of another content type.
/// </summary>
internal static class RouteShapes
{
    public const string Json = "application/json", Text = "text/plain", Bytes = ValueResponses.Bytes;

    public static IEndpointConventionBuilder Returns<T>(this IEndpointConventionBuilder route)
        where T : ApiResponse =>
        route.WithMetadata(ResponseShape.Of<T>());

    public static IEndpointConventionBuilder Returns(this IEndpointConventionBuilder route, params ResponseShape[] shapes) =>
        route.WithMetadata(shapes);

    public static IEndpointConventionBuilder Reads<T>(this IEndpointConventionBuilder route) =>
        route.WithMetadata(RequestShape.Of<T>());

    public static IEndpointConventionBuilder ReadsBytes(this IEndpointConventionBuilder route) =>
        route.WithMetadata(RequestShape.Bytes);
}

/// <summary>One of a route's responses. The errors that any route can return are not declared.</summary>
/// <param name="Status">The status code.</param>
/// <param name="Body">The type of the body; null if there is none.</param>
/// <param name="ContentType">The media type of the body; null if there is none.</param>
internal sealed record ResponseShape(int Status, Type? Body, string? ContentType)
{
    public static readonly ResponseShape Empty = new(StatusCodes.Status204NoContent, Body: null, ContentType: null);
    public static readonly ResponseShape Text = new(StatusCodes.Status200OK, typeof(string), RouteShapes.Text);
    public static readonly ResponseShape Bytes = new(StatusCodes.Status200OK, typeof(Stream), RouteShapes.Bytes);

    public static ResponseShape Of<T>(int status = StatusCodes.Status200OK) => new(status, typeof(T), RouteShapes.Json);
}

/// <summary>A body that a route reads.</summary>
internal sealed record RequestShape(Type Body, string ContentType)
{
    public static readonly RequestShape Bytes = new(typeof(Stream), RouteShapes.Bytes);

    public static RequestShape Of<T>() => new(typeof(T), RouteShapes.Json);
}
