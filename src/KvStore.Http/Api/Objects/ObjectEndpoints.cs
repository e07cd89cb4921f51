using KvStore.Core.Identity;
using KvStore.Node.Accounts;
using KvStore.Node.Memory;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Web;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;

namespace KvStore.Http.Api.Objects;

/// <summary>
/// HTTP routes for hashes, lists, sets, sorted sets and streams. Each request matches one of the <see cref="ObjectRoutes"/> and
/// runs as one command on its key's leader.
/// </summary>
internal sealed class ObjectEndpoints(KeySpaces spaces)
{
    /// <summary>Large enough for the largest value in base64.</summary>
    private const int MaxItemsBytes = 12 * 1024 * 1024;

    public static void Map(IEndpointRouteBuilder routes, KeySpaces spaces)
    {
        var objects = new ObjectEndpoints(spaces);
        foreach (var forms in ObjectRoutes.All.GroupBy(route => (route.Kind, route.Method)))
        {
            var isRead = HttpMethods.IsGet(forms.Key.Method);
            string[] methods = isRead ? [HttpMethods.Get, HttpMethods.Head] : [forms.Key.Method];
            var rule = (isRead ? RouteRule.Read : RouteRule.Write).CheckingParameters()
                .Taking([.. forms.SelectMany(form => form.Parameters)]);
            object[] shapes = [.. forms.SelectMany(form => form.Shapes).Distinct()];
            foreach (var start in (string[])["/v1", "/v1/buckets/{bucket}"])
                routes.MapMethods($"{start}/{forms.Key.Kind}/{{**key}}", methods, context => objects.Serve(context, forms))
                    .Needs(rule).WithMetadata(RawBodyMetadata.Instance).WithMetadata(shapes);
        }
    }

    private async Task Serve(HttpContext context, IEnumerable<ObjectRoute> forms)
    {
        using var share = spaces.Gateway.Memory.Open();
        ReplyMemory.Current = new ResponseMemory(share);
        ValueResponses.Guard(context.Response);
        var route = forms.FirstOrDefault(form => form.Selector is null || context.Request.Query.ContainsKey(form.Selector));
        var outcome = route is null ? Incomplete(forms.First()) : await Run(context, route, share);
        var result = outcome.TryGet(out var answer, out var problem) ? answer : ValueResponses.Of(problem);
        await share.AwaitClient(result.ExecuteAsync(context), context);
    }

    private static Problem Incomplete(ObjectRoute route) => Problem.Wrong(
        $"{route.Method} needs the parameter {route.Selector} here. Nothing was changed."
        + (HttpMethods.IsDelete(route.Method) ? " DELETE /v1/objects/KEY deletes a whole key." : ""));

    private async Task<Outcome<IResult>> Run(HttpContext context, ObjectRoute route, RequestMemory.Share share)
    {
        var request = context.Request;
        var isRead = HttpMethods.IsGet(route.Method);
        if (!ValueRequest.Find(request, context.GetRouteValue("bucket") as string, spaces, route.Parameters)
            .TryGet(out var asked, out var problem))
            return problem;
        if (!(await BodyOf(request, route.Body, share)).TryGet(out var body, out problem)) return problem;

        var call = route.Call(new ObjectRequest(request, asked.Key.Key, body) { Level = spaces.Ring.Level });
        if (RefusalOf(RequestAccess.Of(request).Login, asked.Key, call) is { } refusal) return refusal;
        var told = await spaces.Gateway.Run(
            asked.Key, call.Invocation, asked.Options.Budget ?? spaces.Gateway.MaxBudget, context.RequestAborted);
        if (!Problems.OfCommand(told, isRead).TryGet(out var answer, out problem)) return problem;
        if (answer is Reply.Error wrong) return ProblemOf(wrong);
        var result = call.Show(answer);
        // JSON escapes can exceed the reservation. The reply to a write may hold the only copy of an element.
        var more = result is FileContentHttpResult bytes ? bytes.FileContents.Length - share.Held : 0;
        if (more > 0 && !share.TryTake(more))
        {
            if (isRead) return ValueBody.Busy;
            share.Change(more);
        }
        return new Outcome<IResult>(result);
    }

    /// <summary>Applies the account's rules for commands. The route has checked the role and the key.</summary>
    private static Problem? RefusalOf(Login login, BucketKey key, ObjectCall call)
    {
        if (login.Rights is not { Commands: not null } rights) return null;
        if (!CommandTable.TryParse(call.Invocation, out var command, out var wrong)) return ProblemOf(wrong);
        var counted = call.Invocation with { Name = call.CountsAs ?? call.Invocation.Name };
        return Problem.Denied(CommandRights.Refusal(rights, login.Account, key, command, counted)?.Message);
    }

    public static Problem ProblemOf(Reply.Error wrong) => wrong.Code switch
    {
        ObjectCalls.WrongType => new Problem(wrong.Code, ObjectCalls.OtherType),
        "ERR" => new Problem(
            KeyUpdates.Unfit, ReplyCodec.StatesOutcome(wrong) ? wrong.Text : $"{wrong.Text}. Nothing was changed"),
        _ => new Problem(wrong.Code, wrong.Text),
    };

    private async Task<Outcome<ReadOnlyMemory<byte>>> BodyOf(HttpRequest request, BodyKind kind, RequestMemory.Share share)
    {
        var most = kind switch { BodyKind.Value => spaces.Gateway.MaxValueBytes, BodyKind.Items => MaxItemsBytes, _ => 0 };
        var body = await ValueBody.Read(request, most, share);
        return (body.Problem?.Code, kind) switch
        {
            (ValueBody.TooLarge, BodyKind.None) =>
                Problem.Wrong("This request takes no body. Nothing was done. Put the parameters into the URL."),
            (ValueBody.TooLarge, BodyKind.Items) =>
                new Problem(
                    ValueBody.TooLarge,
                    $"The body has more than {MaxItemsBytes} bytes. Nothing was changed. Send fewer items at a time."),
            _ => body,
        };
    }
}
