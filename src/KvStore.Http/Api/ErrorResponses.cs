using System.Text.RegularExpressions;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Ports;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api;

/// <summary>Adds a JSON message to error responses that ASP.NET would send with only a status code.</summary>
internal static partial class ErrorResponses
{
    public static async Task Give(HttpContext context, RequestDelegate next)
    {
        var response = context.Response;
        var wrong = "";
        try
        {
            await next(context);
        }
        catch (BadHttpRequestException problem) when (!response.HasStarted)
        {
            // ASP.NET's message quotes the parameter's C# declaration, such as "string id".
            response.StatusCode = problem.StatusCode;
            wrong = DeclaredName().Replace(problem.Message, "'$1'");
        }
        if (response.HasStarted || response.ContentType is not null || response.StatusCode < StatusCodes.Status400BadRequest)
            return;
        var what = response.StatusCode switch
        {
            StatusCodes.Status404NotFound => $"Release {Release.Version} has nothing at this path.",
            StatusCodes.Status405MethodNotAllowed => $"This path accepts {response.Headers.Allow}, not {context.Request.Method}.",
            _ => wrong.Length > 0 ? wrong : "The request cannot be read.",
        };
        var message = $"{what} Nothing was changed. docs/reference/http-api.md lists all requests.";
        await response.WriteAsJsonAsync(ErrorResponse.Refused(message).WithEmptyEpoch(), ApiJson.Options);
    }

    [GeneratedRegex("\"\\S+ (\\w+)\"")]
    private static partial Regex DeclaredName();
}
