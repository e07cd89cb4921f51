using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api;

/// <summary>
/// Middleware that refuses input which a route would ignore: an unknown or repeated parameter, or a condition. The route would do
/// something else than the client has asked for: <c>DELETE /v1/buckets/shop?key=anna</c> would drop the bucket.
/// </summary>
internal static class IgnoredInput
{
    public static Task Refuse(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint() is not RouteEndpoint route || route.Metadata.GetMetadata<RouteRule>() is not { } rule)
            return next(context);
        var problem = context.Request.Path.StartsWithSegments("/v1") ? ProblemOf(context.Request, route, rule) : null;
        return problem is null ? next(context) : RingEndpoints.Malformed(problem).ExecuteAsync(context);
    }

    private static string? ProblemOf(HttpRequest request, RouteEndpoint route, RouteRule rule)
    {
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        var hasCondition = request.Headers.IfMatch.Count + request.Headers.IfNoneMatch.Count > 0;
        if (hasCondition && !isRead && !rule.TakesConditions)
            return "This request cannot have a condition. Nothing was changed. Leave out If-Match and If-None-Match.";
        foreach (var (name, values) in request.Query)
        {
            if (values.Count > 1) return $"The parameter {name} is given twice. Nothing was done. Give it once.";
        }
        if (rule.ChecksParameters) return null;
        var known = ParametersOf(route, rule);

        // A read without parameters has only one meaning, and monitors add their own to bypass caches.
        if (isRead && known.Count == 0) return null;
        var given = request.Query.Keys.Concat(BodyParameters.NullNamesOf(request.HttpContext));
        if (given.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is not { } unknown) return null;
        var accepted = known.Count == 0 ? "It has none." : $"It has {string.Join(", ", known)}.";
        return $"'{unknown}' is not a parameter of this request. {accepted} Nothing was changed.";
    }

    /// <summary>Returns the parameters that the rule lists, and those that ASP.NET binds to the handler's arguments.</summary>
    public static List<string> ParametersOf(RouteEndpoint route, RouteRule rule)
    {
        var bound = BoundArgumentsOf(route).Select(argument => argument.Name!);
        return [.. bound.Union(rule.Parameters).Where(name => route.RoutePattern.GetParameter(name) is null)];
    }

    public static IEnumerable<ParameterInfo> BoundArgumentsOf(RouteEndpoint route) =>
        route.Metadata.GetMetadata<MethodInfo>()?.GetParameters().Where(IsBound) ?? [];

    private static bool IsBound(ParameterInfo argument)
    {
        var type = Nullable.GetUnderlyingType(argument.ParameterType) ?? argument.ParameterType;
        return type.IsPrimitive || type == typeof(string);
    }
}
