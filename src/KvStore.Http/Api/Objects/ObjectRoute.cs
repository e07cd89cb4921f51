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
