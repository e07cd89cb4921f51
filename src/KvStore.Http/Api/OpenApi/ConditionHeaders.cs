using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Microsoft.OpenApi;

namespace KvStore.Http.Api.OpenApi;

/// <summary>Marks a route whose responses carry an ETag, and adds its conditions to the document. Immutable.</summary>
internal sealed class ConditionHeaders
{
    public static readonly ConditionHeaders OfReads = new(
        [HeaderNames.IfNoneMatch], StatusCodes.Status304NotModified, "The key has not changed.");

    public static readonly ConditionHeaders OfWrites = new(
        [HeaderNames.IfMatch, HeaderNames.IfNoneMatch], StatusCodes.Status412PreconditionFailed,
        "The condition was not met. Nothing was changed.");

    private readonly string[] _names;
    private readonly int _unmetStatus;
    private readonly string _unmetMeaning;

    private ConditionHeaders(string[] names, int unmetStatus, string unmetMeaning)
    {
        _names = names;
        _unmetStatus = unmetStatus;
        _unmetMeaning = unmetMeaning;
    }

    private static OpenApiSchema Text => new() { Type = JsonSchemaType.String };

    public void AddTo(OpenApiOperation operation)
    {
        foreach (var name in _names)
            operation.Parameters!.Add(new OpenApiParameter { Name = name, In = ParameterLocation.Header, Schema = Text });
        foreach (var (status, response) in operation.Responses!)
        {
            var describesKey = status is "200" or "204" or "300";
            if (!describesKey) continue;
            var tag = new OpenApiHeader { Description = "Identifies the key's state, for a later condition.", Schema = Text };
            ((OpenApiResponse)response).Headers = new Dictionary<string, IOpenApiHeader> { [HeaderNames.ETag] = tag };
        }
        operation.Responses[$"{_unmetStatus}"] = new OpenApiResponse { Description = _unmetMeaning };
    }
}
