using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Listeners.Http;

/// <summary>
/// Middleware that refuses a parameter which its route does not have. Ignoring it would do something else than the client has
/// asked for: <c>DELETE /v1/buckets/shop?key=anna</c> would drop the bucket.
/// </summary>
internal static class UnknownParameters
{
    public static Task Refuse(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        if (context.GetEndpoint() is not RouteEndpoint route || !request.Path.StartsWithSegments("/v1")) return next(context);
        if (route.Metadata.GetMetadata<RouteRule>() is not { ChecksParameters: false } rule) return next(context);
        if (request.Query.Count == 0) return next(context);
        var known = ParametersOf(route, rule);

        // A read without parameters has only one meaning, and monitors add their own to bypass caches.
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        if (isRead && known.Count == 0) return next(context);
        var unknown = request.Query.Keys.FirstOrDefault(name => !known.Contains(name, StringComparer.OrdinalIgnoreCase));
        if (unknown is null) return next(context);
        var accepted = known.Count == 0 ? "It has none." : $"It has {string.Join(", ", known)}.";
        return RingEndpoints.Malformed($"'{unknown}' is not a parameter of this request. {accepted} Nothing was changed.")
            .ExecuteAsync(context);
    }

    /// <summary>Returns the parameters that the rule lists, and those that ASP.NET binds to the handler's arguments.</summary>
    private static List<string> ParametersOf(RouteEndpoint route, RouteRule rule)
    {
        var bound = route.Metadata.GetMetadata<MethodInfo>()?.GetParameters().Where(IsBound).Select(one => one.Name!) ?? [];
        return [.. bound.Union(rule.Parameters).Where(name => route.RoutePattern.GetParameter(name) is null)];
    }

    private static bool IsBound(ParameterInfo argument)
    {
        var type = Nullable.GetUnderlyingType(argument.ParameterType) ?? argument.ParameterType;
        return type.IsPrimitive || type == typeof(string);
    }
}
