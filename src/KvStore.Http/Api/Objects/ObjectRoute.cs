using KvStore.Http.Contracts.Objects;
using KvStore.Redis.Commands;
using Microsoft.AspNetCore.Http;

namespace KvStore.Http.Api.Objects;

/// <summary>One form of an object request.</summary>
/// <param name="Kind">The path segment before the key.</param>
/// <param name="Method">The HTTP method.</param>
/// <param name="Selector">The parameter that selects this form; null for the default form.</param>
/// <param name="Call">Builds the command.</param>
internal sealed record ObjectRoute(string Kind, string Method, string? Selector, Func<ObjectRequest, ObjectCall> Call)
{
    public string[] Others { get; init; } = [];

    public BodyKind Body { get; init; }

    public string[] Parameters => ["key", "hex", "timeout", .. Selector is null ? Others : Others.Prepend(Selector)];

    /// <summary>The response to a request that succeeds.</summary>
    public ResponseShape Returns { get; init; } = ResponseShape.Empty;

    /// <summary>The bodies of the request and of its responses.</summary>
    public IEnumerable<object> Shapes
    {
        get
        {
            yield return Returns;
            if (HttpMethods.IsGet(Method)) yield return ValueResponses.WrongType;
            if (Body == BodyKind.Value) yield return RequestShape.Bytes;
            if (Body == BodyKind.Items) yield return RequestShape.Of<ObjectItemsRequest>();
        }
    }
}

/// <summary>A command, and the function that turns its successful reply into a response.</summary>
internal sealed record ObjectCall(Invocation Invocation, Func<Reply, IResult> Show)
{
    /// <summary>The command that an account needs instead, if the response shows no more than that one would.</summary>
    public string? CountsAs { get; init; }
}

internal enum BodyKind
{
    None = 0,
    Value = 1,
    Items = 2,
}
