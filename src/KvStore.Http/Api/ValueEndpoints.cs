using System.Globalization;
using KvStore.Http.Api.OpenApi;
using KvStore.Http.Contracts.Keys;
using KvStore.Node.Memory;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;

namespace KvStore.Http.Api;

/// <summary>
/// HTTP routes that read, write and delete values. The body is the raw value, and an ETag identifies the state that a write is
/// based on (<see cref="Preconditions"/>). A PUT without one replaces the current value (RFC 9110, 9.3.4), unless
/// <c>overwrite=false</c> makes it add a sibling. An increment is a POST, which clients do not retry automatically.
/// </summary>
internal sealed class ValueEndpoints(KeySpaces spaces)
{
    public static void Map(IEndpointRouteBuilder routes, KeySpaces spaces)
    {
        var values = new ValueEndpoints(spaces);
        Objects.ObjectEndpoints.Map(routes, spaces);
        var read = RouteRule.Read.CheckingParameters();
        var write = RouteRule.Write.CheckingParameters();
        var conditional = write with { TakesConditions = true };
        foreach (var pattern in (string[])["/v1/keys/{**key}", "/v1/buckets/{bucket}/keys/{**key}"])
        {
            routes.MapRead(pattern, (HttpContext context) => values.Read(context))
                .Needs(read.As("GET").Taking(ValueRequest.OfReads))
                .Returns(ResponseShape.Bytes, ResponseShape.Of<SiblingsResponse>(StatusCodes.Status300MultipleChoices))
                .Returns(ValueResponses.WrongType).WithMetadata(ConditionHeaders.OfReads);
            routes.MapPut(pattern, (HttpContext context) => values.Write(context))
                .Needs(conditional.As("SET").Taking(ValueRequest.OfWrites)).WithMetadata(RawBodyMetadata.Instance)
                .ReadsBytes().Returns(ResponseShape.Empty).WithMetadata(ConditionHeaders.OfWrites);
            routes.MapPost(pattern, (HttpContext context) => values.Increment(context))
                .Needs(write.As("INCRBY").Taking(ValueRequest.OfIncrements)).Returns(ResponseShape.Text);
            routes.MapDelete(pattern, (HttpContext context) => values.Write(context))
                .Needs(conditional.As("DEL").Taking(ValueRequest.OfDeletes))
                .Returns(ResponseShape.Empty).WithMetadata(ConditionHeaders.OfWrites);
        }
    }

    private async Task Read(HttpContext context)
    {
        using var share = spaces.Gateway.Memory.Open();
        ReplyMemory.Current = new ResponseMemory(share);
        var answer = await Find(context);
        await share.AwaitClient(answer.ExecuteAsync(context), context);
    }

    private async Task<IResult> Find(HttpContext context)
    {
        if (!Asked(context).TryGet(out var asked, out var problem)) return ValueResponses.Of(problem);
        if (!(await spaces.Versions.Read(asked.Key, asked.Options, context.RequestAborted)).TryGet(out var found, out problem))
            return ValueResponses.Of(problem);
        return ValueResponses.Of(found, context);
    }

    private async Task Write(HttpContext context)
    {
        using var share = spaces.Gateway.Memory.Open();
        ReplyMemory.Current = new ResponseMemory(share);
        var answer = await Change(context, share);
        await answer.ExecuteAsync(context);
    }

    private async Task<IResult> Change(HttpContext context, RequestMemory.Share share)
    {
        if (!Asked(context).TryGet(out var asked, out var problem)) return ValueResponses.Of(problem);
        ReadOnlyMemory<byte>? value = null;
        if (HttpMethods.IsPut(context.Request.Method))
        {
            if (!(await ValueBody.Read(context.Request, spaces.Gateway.MaxValueBytes, share)).TryGet(out var bytes, out problem))
                return ValueResponses.Of(problem);
            value = bytes;
        }

        // The upload, or the wait for its memory, may have taken longer than the time to live.
        var options = asked.Options.StartingAt(spaces.Gateway.Now);
        var written = options.IsConditional
            ? await spaces.Updates.Write(asked.Key, value, options, context.RequestAborted)
            : await spaces.Versions.Write(asked.Key, value, options, context.RequestAborted);
        if (!written.TryGet(out var done, out problem)) return ValueResponses.Of(problem);
        ValueResponses.SetTag(context.Response, done);
        return Results.NoContent();
    }

    private async Task Increment(HttpContext context) => await (await Sum(context)).ExecuteAsync(context);

    private async Task<IResult> Sum(HttpContext context)
    {
        if (!long.TryParse(
            context.Request.Query["increment"].ToString(), NumberStyles.Integer, CultureInfo.InvariantCulture, out var amount))
            return ValueResponses.Of(Problem.Wrong(
                "POST needs ?increment=N, a whole number of 64 bits. Nothing was changed. To write a value, use PUT."));
        if (!Asked(context).TryGet(out var asked, out var problem)) return ValueResponses.Of(problem);
        return (await spaces.Updates.Increment(asked.Key, amount, asked.Options, context.RequestAborted))
            .TryGet(out var sum, out problem)
            ? Results.Text(sum.ToString(CultureInfo.InvariantCulture))
            : ValueResponses.Of(problem);
    }

    private Outcome<ValueRequest> Asked(HttpContext context) =>
        ValueRequest.Read(context.Request, context.GetRouteValue("bucket") as string, spaces);
}
